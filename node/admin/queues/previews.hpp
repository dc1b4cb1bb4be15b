// What a filter or a schedule would do. Both previews run the code that does it, and change nothing.
#pragma once

#include "node/admin/queues/queue_api.hpp"

namespace burrow {

/// `sample` is the body of POST /admin/v1/match. Blocks its caller.
[[nodiscard]] queue_api::answer preview_matches(const shard_client& shards, const nlohmann::ordered_json& sample,
                                                const queue_api::viewer& viewer);

/// An empty `zone_name` means that of the expression, or else UTC.
[[nodiscard]] queue_api::answer preview_cron(const std::string& text, std::string zone_name, instant now);

} // namespace burrow
