// A token can match several keys, so an owner's list of queues can include some that it may only read. Commands for a
// whole account leave those out, so that the additional right does not make them fail.
#pragma once

#include "node/cli/client/client.hpp"

#include <set>

namespace burrow {

/// Whether a response says that the caller, who is an owner, does not own this queue. Throws the refusal of a caller
/// who is no owner, for whom an empty result would be a false success.
[[nodiscard]] bool is_unmanaged(cli_client& client, const http_reply& reply);
/// The same for a queue that the command has no other reason to read.
[[nodiscard]] bool is_unmanaged(cli_client& client, const named_queue& target);

/// `names` has ACCOUNT/QUEUE.
void warn_of_unmanaged(const std::set<std::string>& names);

} // namespace burrow
