#include "node/cli/commands/work/reported_value.hpp"

#include "actors/text/json_limits.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_syntax.hpp"

#include <fmt/format.h>

namespace burrow::work {
namespace {

/// As a node has them.
constexpr json_limits report_limits{.levels = 24};

} // namespace

reported_value parse_report(std::string_view text, std::size_t bytes_max) {
  text = without_bom(text);
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return {};
  if (!json_is_valid(text) || find_json_excess(text, report_limits) != json_excess::none)
    return {.omitted = omitted_invalid};
  auto json = json_compact(text);
  if (json.size() > bytes_max) return {.omitted = omitted_too_large};
  return {.json = std::move(json)};
}

std::string explain_omission(const reported_value& value, std::size_t bytes_max) {
  if (value.omitted == omitted_too_large) return fmt::format("it has more than {} bytes", bytes_max);
  return fmt::format("it is not one JSON value of at most {} levels", report_limits.levels);
}

void add_note(job_result& ended, std::string_view note) {
  if (!ended.error.empty()) ended.error += "; ";
  ended.error += note;
}

void attach_result(job_result& ended, reported_value value) {
  if (!value.omitted.empty())
    add_note(ended, "its result was left out, because " + explain_omission(value, queue::job_result_bytes_max));
  ended.value = std::move(value);
}

} // namespace burrow::work
