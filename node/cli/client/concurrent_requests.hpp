// Sends many independent requests over several connections, so that they share their round trips and syncs.
#pragma once

#include "node/cli/client/client.hpp"

#include <cstddef>
#include <functional>

namespace burrow {

using indexed_request = std::function<void(cli_client&, std::size_t)>;

/// Calls `send(client, index)` for each index below `count`, on several threads if there are many. `on_sent` follows
/// each call that returns, on one thread at a time. After an exception no further call starts, and that of the lowest
/// index is thrown once the running calls have ended.
void send_concurrently(cli_client& client, std::size_t count, const indexed_request& send,
                       const std::function<void()>& on_sent);

} // namespace burrow
