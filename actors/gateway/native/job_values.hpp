// Results and progress as workers send them. Their content never fails a request: a refused ~settle would repeat jobs
// that have succeeded, and a refused ~extend would lose running ones.
#pragma once

#include "cluster/queue/types/jobs/status.hpp"

namespace burrow {

/// Leaves room for the responses around a value, which the CLI reads up to json_levels_max.
inline constexpr std::size_t job_value_levels_max = 24;

struct job_value {
  std::string text{}; ///< without white space; empty if it is omitted
  queue::result_omission omitted = queue::result_omission::none;
};

/// Both take valid JSON.
[[nodiscard]] job_value read_job_result(std::string_view json);
[[nodiscard]] job_value read_job_progress(std::string_view json);

/// For a batch that could not be parsed, for example because an encoder wrote NaN. Replaces each member `name` of an
/// entry by `replacement` if its value is invalid. Returns nothing if there is no such member.
[[nodiscard]] std::optional<std::string> replace_invalid_members(std::string_view batch, std::string_view name,
                                                                 std::string_view replacement);

} // namespace burrow
