// Subscriptions as the Zaqar API reads and shows them (proto/api/zaqar.md section 7).
#pragma once

#include "actors/gateway/zaqar/response.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow::zaqar {

inline constexpr std::string_view queue_scheme = "queue:";

/// The body of a POST or PATCH. A field that is null counts as absent, because the `openstack` command sends them so.
struct subscription_body {
  std::optional<std::string> subscriber;
  std::optional<duration> ttl;
  std::optional<std::string> options; ///< a JSON object
};
[[nodiscard]] checked<subscription_body> read_subscription(std::string_view body);

/// `stored` with the body's subscriber and options. `queue_policy` is the queue's _retry_policy, or empty.
[[nodiscard]] checked<queue::subscription_options>
with_changes(queue::subscription_options stored, const subscription_body& body, std::string_view queue_policy);

[[nodiscard]] std::string subscription_object(const queue::subscription_view& view, instant now,
                                              bool with_options = true);

} // namespace burrow::zaqar
