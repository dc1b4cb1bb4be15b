// The DeliveryPolicy of topics and subscriptions, and the options of a webhook that follow from it (proto/api/sns.md
// section 8.3).
#pragma once

#include "cluster/queue/types/subscription.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace burrow::sns {

enum class policy_owner : std::uint8_t { topic, subscription };

/// Why a policy is refused, or an empty text.
[[nodiscard]] std::string delivery_policy_mistake(std::string_view text, policy_owner owner);

/// Stores the topic's defaults with a new subscription.
void inherit_delivery_policy(std::string_view topic_policy, queue::subscription_options& options);
/// Sets the retries and the content type of a URL from its own policy and the inherited one. Returns the messages per
/// second that they allow; 0 = no limit.
std::uint32_t apply_delivery_policy(queue::subscription_options& options);

// The values of EffectiveDeliveryPolicy.
[[nodiscard]] std::string effective_policy_of_topic(std::string_view topic_policy);
[[nodiscard]] std::string effective_policy_of_url(const queue::subscription_view& view);

} // namespace burrow::sns
