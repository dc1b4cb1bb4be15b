// Refusals of the SQS dialect (proto/api/sqs.md section 7). Each has two names: old clients go by the query code, new
// ones by the JSON type, so both must be right whichever protocol asked.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "cluster/base/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace burrow::sqs {

enum class fault : std::uint8_t {
  queue_missing,
  queue_exists,
  empty_batch,
  too_many_entries,
  ids_not_distinct,
  invalid_id,
  batch_too_long,
  receipt_invalid,
  invalid_attribute_name,
  invalid_attribute_value,
  invalid_contents,
  over_limit,
  throttled,
  not_found,
  invalid_parameter,
  missing_parameter,
  missing_action,
  unknown_action,
  malformed,
  missing_token,
  incomplete_signature,
  unknown_key,
  wrong_signature,
  request_expired,
  token_expired,
  denied,
  internal,
  unavailable,
};

struct fault_names {
  std::string_view type; ///< what `__type` says, with its namespace
  std::string_view code; ///< of the Query protocol
  int status;
};
[[nodiscard]] const fault_names& names_of(fault why);

struct refusal {
  fault why = fault::internal;
  std::string text;
  int refusal_status = 0; ///< as in http_response
};

/// What an outcome of the actors is to a client. A change whose outcome nobody knows is none of the client's doing.
[[nodiscard]] refusal refusal_of(const error& why);
/// What the connection itself has against a request.
[[nodiscard]] refusal refusal_of(const problem& why);

} // namespace burrow::sqs
