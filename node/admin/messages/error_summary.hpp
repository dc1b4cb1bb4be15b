// Finds what names a failure in the output of a job.
#pragma once

#include <string>
#include <string_view>

namespace burrow {

/// For a Python traceback, whose start may be cut off: the line with its last exception. Any other text is unchanged.
[[nodiscard]] std::string_view error_summary(std::string_view text);

/// The summary without its numbers, generated ids, and memory, IP and mail addresses. HTTP and exit statuses remain.
/// Errors with the same pattern form one group. It is only for comparing.
[[nodiscard]] std::string error_pattern(std::string_view text);
/// The summary with `*` for each part that error_pattern() ignores.
[[nodiscard]] std::string shown_error_pattern(std::string_view text);

} // namespace burrow
