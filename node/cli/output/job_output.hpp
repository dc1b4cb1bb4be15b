// A job as text. Each function takes the result of parse_job_view().
#pragma once

#include "node/cli/client/response.hpp"

namespace burrow {

/// These two also take a message of a list. The text is empty if the job has no member `parts`.
[[nodiscard]] bool job_waits_for_parts(const cli_json& job);
[[nodiscard]] std::string job_parts_text(const cli_json& job);
/// Such as `done`, or `dead (rejected), sent to mail-dead`.
[[nodiscard]] std::string job_state_text(const cli_json& job);
/// Empty if it has none.
[[nodiscard]] std::string job_error_text(const cli_json& job);
/// Why a job that is done lacks the result of its worker. Otherwise empty.
[[nodiscard]] std::string omitted_result_text(const cli_json& job);
/// Prints one fact per line.
void print_job(const cli_json& job);

/// For a member in milliseconds. Empty if it is absent or null.
[[nodiscard]] std::string running_time_text(const cli_json& from, const char* name);

} // namespace burrow
