// Warnings about a request that has succeeded although a part of it had no effect, or has an unknown outcome
// (deploy/manual/warnings.md). Input that would be ignored is refused instead (unread_input.hpp), unless that would
// lose the work of a job, or break a client that must keep working.
#pragma once

#include "actors/gateway/api/http.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace burrow {

struct operation_result;

inline constexpr std::string_view warning_header = "Burrow-Warning";

enum class warning_code : std::uint8_t {
  priority_lowered,
  expires_before_due,
  copies_remain,
  setting_without_effect,
  policy_not_enforced,
  still_paused,
  weekday_number,
  ignored_parameter,
  target_missing,
  not_published,
  result_omitted,
  progress_ignored,
  endings_fill_quota,
  diagnostics_ignored,
  partition_outcome_unknown,
  worker_ignored,
};
/// In the order of warning_code. Clients may depend on them.
inline constexpr auto warning_code_names = std::to_array<std::string_view>({
    "priority-lowered",
    "expires-before-due",
    "copies-remain",
    "setting-without-effect",
    "policy-not-enforced",
    "still-paused",
    "weekday-number",
    "ignored-parameter",
    "target-missing",
    "not-published",
    "result-omitted",
    "progress-ignored",
    "endings-fill-quota",
    "diagnostics-ignored",
    "partition-outcome-unknown",
    "worker-ignored",
});

struct warning {
  warning_code code;
  std::string text; ///< ends with a period
};

/// Does nothing if the response is an error. Bytes other than printable ASCII become question marks.
void add_warning(http_response& response, warning_code code, std::string_view text);
/// Adds what the queue has noticed about the messages of an operation, each kind once.
void add_queue_warnings(http_response& response, const operation_result& outcome);

} // namespace burrow
