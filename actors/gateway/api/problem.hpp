// Error answers of the native API (native.md section 15) and of administration: one table of slugs, one of codes, and
// how those of the contract are written.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "cluster/base/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace burrow {

class json_writer;

enum class problem_type : std::uint8_t {
  invalid_name,
  invalid_parameter,
  invalid_cursor,
  invalid_json,
  invalid_settings,
  ttl_too_long,
  bad_request,
  unauthorized,
  forbidden,
  operation_disabled,
  cross_origin,
  misdirected_request,
  not_found,
  account_not_found,
  queue_not_found,
  message_not_found,
  task_not_found,
  subscription_not_found,
  schedule_not_found,
  job_not_found,
  job_not_finished,
  parts_not_found,
  parts_mismatch,
  method_not_allowed,
  not_acceptable,
  unsupported_media_type,
  request_timeout,
  queue_paused,
  durability_unavailable,
  dead_letter_loop,
  task_running,
  subscription_exists,
  idempotency_in_progress,
  no_dead_letter,
  message_claimed,
  receipt_stale,
  etag_mismatch,
  already_exists,
  receipt_required,
  body_too_large,
  request_too_large,
  batch_too_large,
  uri_too_long,
  headers_too_large,
  idempotency_key_reused,
  batch_rejected,
  rate_limited,
  too_many_waiters,
  dedupe_full,
  quota_exceeded,
  queue_full,
  internal,
  not_implemented,
  no_leader,
  draining,
  overloaded,
  no_space,
  unavailable,
  commit_unknown,
  // Of administration alone.
  malformed,
  node_not_found,
  refused,
  no_cluster,
  backup_running,
  no_room,
  invalid_directory,
  backup_failed,
  not_written,
  key_not_found,
  tenant_not_found,
};

struct problem_facts {
  int status;
  std::string_view slug;
  std::string_view title;
  bool retryable;      ///< the same request may work later
  int retry_after = 0; ///< seconds; 0 = no such field
};
[[nodiscard]] const problem_facts& facts_of(problem_type type);
inline constexpr std::size_t problem_types = static_cast<std::size_t>(problem_type::tenant_not_found) + 1;
/// What an outcome of the actors is to a client.
[[nodiscard]] problem_type problem_of(errc code);

struct problem {
  problem_type type = problem_type::internal;
  std::string detail;
  std::string members;       ///< a JSON object with more members for the response, or empty
  bool is_retryable = false; ///< even if its type is not
};

/// A mistake in the JSON body of a request.
struct field_error {
  std::string pointer, detail;
};
/// The `members` of a problem that lists these mistakes.
[[nodiscard]] std::string errors_member(const std::vector<field_error>& errors);

/// Explains the codes that refuse an insert because of a size limit or a deleted subscription. Empty for other codes.
[[nodiscard]] std::string insert_refusal_detail(errc code);
/// The problem for an operation that failed.
[[nodiscard]] problem problem_from(const error& failure);

/// application/problem+json, or the detail alone for a client that takes only text/plain.
[[nodiscard]] http_response problem_response(const http_request& request, const problem& what);
/// Writes the members `type` and `title`.
void write_problem_type(json_writer& json, const problem_facts& facts);

} // namespace burrow
