// What a handler of SNS gets, and what all handlers use: ARNs, responses, and the settings of a topic. A handler
// returns a step (api/step.hpp).
#pragma once

#include "actors/gateway/api/step.hpp"
#include "actors/gateway/aws/common/same_value.hpp"
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/gateway/aws/sns/parameters.hpp"
#include "actors/gateway/aws/sns/refusal.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace burrow::sns {

/// It lives until the response, so steps may refer to it.
struct request {
  const sqs::tools& with;
  const http_request& http;
  sqs::caller by;
  parameters form;

  [[nodiscard]] aws::arn_scope scope() const { return {by.names.region, by.names.account}; }
  [[nodiscard]] queue_ref queue_of(std::string_view topic) const {
    return {by.names.tenant, aws::queue_of_topic(topic)};
  }
  /// The id of the key that has signed it, or `anonymous`.
  [[nodiscard]] std::string user_id() const;
  [[nodiscard]] std::string user_arn() const;

  /// Begins a response with a result element.
  [[nodiscard]] sqs::reply result() const { return {form.text("Action"), sns_namespace, true}; }
  /// The response of an action without output.
  [[nodiscard]] http_response no_result() const;
  /// The response of an action whose output is one text.
  [[nodiscard]] http_response text_result(std::string_view name, std::string_view value) const;
  [[nodiscard]] http_response attributes_result(const sqs::pairs& attributes) const;
};

struct subscription_name {
  std::string topic;
  std::string id; ///< as the queue machine has it
};

/// The name of the topic in this parameter. Another account's topic does not exist.
[[nodiscard]] checked<std::string> topic_in(const request& r, std::string_view parameter);
/// From the parameter SubscriptionArn.
[[nodiscard]] checked<subscription_name> subscription_in(const request& r);
/// Whether this is the well-formed ARN of an SQS queue in another account.
[[nodiscard]] bool is_foreign_queue(const request& r, std::string_view arn);

/// Reads the settings of a topic, and refuses the request with `missing` if there is none.
[[nodiscard]] step read_topic(const request& r, std::string_view topic,
                              std::function<step(const queue::settings_answer&)> then,
                              refusal missing = topic_not_found());

/// The same for a subscription.
[[nodiscard]] step read_subscription(const request& r, const subscription_name& name,
                                     std::function<step(const queue::subscription_view&)> then,
                                     refusal missing = subscription_not_found());
/// For a reply whose problem is not errc::ok.
[[nodiscard]] refusal refusal_of_subscribe(const request& r, const queue::subscription_reply& reply);

/// Whether the request claims to be signed. The signature may be wrong.
[[nodiscard]] bool has_signature(const http_request& head);

using aws::is_same_value;
/// Whether a value removes a policy, or leaves it unset.
[[nodiscard]] bool is_no_policy(std::string_view value);
using aws::is_json_object;

} // namespace burrow::sns
