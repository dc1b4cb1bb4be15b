// The attributes of a subscription as its options (proto/api/sns.md section 3.2). Those that have no option of their
// own are strings in the JSON object `dialect_options`. That object names no queue, so a key's patterns hide them all.
#pragma once

#include "actors/gateway/aws/sns/url_subscription.hpp"
#include "actors/gateway/aws/sns/request.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow::sns {

/// Whether it is a URL that gets nothing until it is confirmed.
[[nodiscard]] bool is_pending(const queue::subscription& record);

[[nodiscard]] std::string subscription_arn(const request& r, std::string_view topic, const queue::subscription& record);
/// Stores how the client wrote the ARN in an attribute (common/arn_spelling.hpp).
void note_spelling(queue::subscription_options& options, const std::string& attribute, std::string_view written,
                   std::string_view own);
/// What a list shows of a subscription, in the order of its elements.
[[nodiscard]] sqs::pairs subscription_summary(const request& r, std::string_view topic,
                                              const queue::subscription& record);
/// What GetSubscriptionAttributes returns.
[[nodiscard]] sqs::pairs subscription_attributes(const request& r, std::string_view topic,
                                                 const queue::subscription_view& view);
/// The value of an attribute that can be set, or else its default.
[[nodiscard]] std::string subscription_value(const request& r, const queue::subscription_options& options,
                                             std::string_view attribute);

/// Applies the attributes in any order, and checks the resulting filter. `prefix` begins the reason for a bad value.
[[nodiscard]] std::optional<refusal> apply_subscription_attributes(const request& r, const sqs::pairs& attributes,
                                                                   std::string_view prefix,
                                                                   queue::subscription_options& options);

} // namespace burrow::sns
