// The URLs and the ARN of a queue. The node and the CLI both derive them from the response of /admin/v1/endpoints,
// because the CLI also meets nodes that do not report them. Pure.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/queue/types/settings.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>

namespace burrow {

/// Why SQS or SNS clients cannot use the queue; empty if they can, or if that API is off.
[[nodiscard]] std::string aws_obstacle(const nlohmann::ordered_json& endpoints, const queue_ref& name, bool is_topic);
/// The members `sqs`, `arn` and `zaqar`, as far as these APIs serve the queue.
[[nodiscard]] nlohmann::ordered_json dialect_addresses(const nlohmann::ordered_json& endpoints, const queue_ref& name,
                                                       bool is_topic);
/// The members `addresses`, `visibility_timeout` and `sqs_ttl` of the schema QueueDetail.
[[nodiscard]] nlohmann::ordered_json describe_queue_access(const nlohmann::ordered_json& endpoints,
                                                           const queue_ref& name,
                                                           const std::optional<queue::settings>& stored);

} // namespace burrow
