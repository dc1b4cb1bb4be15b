// The HTTP form of a worker's requests and responses.
#pragma once

#include "node/cli/http_client.hpp"
#include "node/cli/worker/types.hpp"

namespace burrow::work {

/// Sends `outgoing` to the queue at `path` and blocks until it has a response or has failed.
[[nodiscard]] response exchange(http_client& client, const std::string& path, const request& outgoing);

} // namespace burrow::work
