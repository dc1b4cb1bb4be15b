// The errors of SNS and STS (proto/api/sns.md section 7).
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/gateway/aws/common/fault.hpp"

#include <string>
#include <string_view>
#include <variant>

namespace burrow::sns {

inline constexpr std::string_view sns_namespace = "http://sns.amazonaws.com/doc/2010-03-31/";
inline constexpr std::string_view sts_namespace = "https://sts.amazonaws.com/doc/2011-06-15/";

struct refusal {
  std::string_view code; ///< static text
  int status = 400;
  std::string message;
  int refusal_status = 0; ///< as in http_response
};

template <class Value>
using checked = std::variant<Value, refusal>;

/// Adds the words with which every message of InvalidParameter begins.
[[nodiscard]] refusal invalid_parameter(std::string_view text);
/// `NAME Reason: REASON`
[[nodiscard]] refusal invalid_parameter(std::string_view name, std::string_view reason);
[[nodiscard]] refusal missing_parameter(std::string_view name);
/// For a feature of Amazon SNS that the parameter asks for.
[[nodiscard]] refusal not_offered(std::string_view name, std::string_view feature);
[[nodiscard]] refusal topic_not_found();
[[nodiscard]] refusal subscription_not_found();

/// What SQS would respond, in the terms of SNS.
[[nodiscard]] refusal refusal_of(const sqs::refusal& why);
[[nodiscard]] refusal refusal_of(const error& why);

[[nodiscard]] http_response refusal_response(const refusal& why, const http_request& request);

} // namespace burrow::sns
