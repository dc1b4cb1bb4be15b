// Requests below ~subscriptions (native.md section 12.1). A rotation, a retry, a test, and a change of more than `ttl`
// and `paused` first read the subscription.
#pragma once

#include "actors/gateway/api/step.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "actors/gateway/native/native_routes.hpp"

#include <string>

namespace burrow {

/// `id` is empty for place_kind::subscriptions.
[[nodiscard]] plan begin_subscription_request(const subscription_rules& rules, const http_request& request,
                                              place_kind kind, const queue_ref& source, std::string id);

} // namespace burrow
