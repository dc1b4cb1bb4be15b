#include "actors/gateway/aws/sns/refusal.hpp"

#include "actors/gateway/aws/common/reply.hpp"

namespace burrow::sns {

refusal invalid_parameter(std::string_view text) {
  return {"InvalidParameter", 400, std::string{"Invalid parameter: "}.append(text)};
}

refusal invalid_parameter(std::string_view name, std::string_view reason) {
  return invalid_parameter(std::string{name}.append(" Reason: ").append(reason));
}

refusal missing_parameter(std::string_view name) { return invalid_parameter(name, "no value for required parameter"); }

refusal not_offered(std::string_view name, std::string_view feature) {
  return invalid_parameter(name, std::string{"Burrow does not offer "}.append(feature));
}

refusal topic_not_found() { return {"NotFound", 404, "Topic does not exist"}; }
refusal subscription_not_found() { return {"NotFound", 404, "Subscription does not exist"}; }

refusal refusal_of(const sqs::refusal& why) {
  switch (why.why) {
  case sqs::fault::invalid_parameter: return invalid_parameter(why.text);
  case sqs::fault::denied: return {"AuthorizationError", 403, why.text};
  case sqs::fault::throttled: return {"Throttling", 400, why.text};
  case sqs::fault::internal: return {"InternalError", 500, why.text};
  default: break;
  }
  const auto& names = sqs::names_of(why.why);
  return {names.code, names.status, why.text, why.refusal_status};
}

refusal refusal_of(const error& why) {
  if (why == errc::not_a_topic) return topic_not_found();
  if (why == errc::subscription_not_found) return subscription_not_found();
  if (why == errc::body_too_large || why == errc::too_large) return invalid_parameter("Message too long");
  if (why == errc::invalid_settings)
    return invalid_parameter("Attributes", "They conflict with the native settings of the topic");
  return refusal_of(sqs::refusal_of(why));
}

http_response refusal_response(const refusal& why, const http_request& request) {
  return sqs::error_document({sns_namespace, why.code, why.status, why.message, why.refusal_status},
                             request.request_id);
}

} // namespace burrow::sns
