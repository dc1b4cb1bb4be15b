// Checks a job's result or progress before it joins a request, which it must not be able to break.
#pragma once

#include "cluster/queue/types/jobs/status.hpp"
#include "node/cli/commands/work/types.hpp"

namespace burrow::work {

/// Blank text is no value. White space between tokens does not count towards `bytes_max`.
[[nodiscard]] reported_value parse_report(std::string_view text, std::size_t bytes_max);
/// Completes "because", for a value that was omitted.
[[nodiscard]] std::string explain_omission(const reported_value& value, std::size_t bytes_max);

/// Adds to the text of the job's line.
void add_note(job_result& ended, std::string_view note);
void attach_result(job_result& ended, reported_value value);

} // namespace burrow::work
