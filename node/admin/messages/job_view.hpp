// A job as the admin API and the CLI hold it: the document of ~jobs, with strings for its progress and result.
// Parsing those two would round their numbers.
#pragma once

#include <nlohmann/json.hpp>

#include <string_view>

namespace burrow {

/// Replaces `progress` and `result` with `progress_json` and `result_json`, which are absent instead of null.
/// Returns null if the text is no JSON object.
[[nodiscard]] nlohmann::ordered_json parse_job_view(std::string_view document);

} // namespace burrow
