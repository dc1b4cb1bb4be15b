// The fields of a schedule other than its message. A row drives the native JSON, its OpenAPI schemas and with them the
// dashboard's types, the flags of `burrow schedule set`, and `burrow apply` and `export`.
#pragma once

#include "cluster/queue/types/schedule.hpp"

#include <array>
#include <string_view>

namespace burrow {

/// The parts of the timing. They depend on each other, so schedule_json.cpp reads them together. Null if unused.
struct schedule_timing_row {
  const char* name; ///< in JSON
  const char* flag;
  const char* placeholder;
  const char* help;
  const char* description; ///< in OpenAPI
  // Exactly one of these two is set.
  std::string queue::schedule_timing::*text = nullptr;
  std::uint32_t queue::schedule_timing::*seconds = nullptr;
  std::uint32_t min = 0, max = 0;
};

/// An option with two values, of which the first is the default.
struct schedule_option_row {
  const char* name; ///< in JSON, and of the flag
  bool queue::schedule::*stored;
  bool queue::change_schedule::*requested;
  const char* help;
  std::array<std::string_view, 2> words{}; ///< empty for a switch, whose values are false and true

  [[nodiscard]] bool is_switch() const { return words[0].empty(); }
  [[nodiscard]] std::string word(bool value) const { return std::string(value ? words[1] : words[0]); }
  [[nodiscard]] std::string json(bool value) const {
    if (is_switch()) return value ? "true" : "false";
    return '"' + word(value) + '"';
  }
};

// clang-format off
inline constexpr auto schedule_timing_rows = std::to_array<schedule_timing_row>({
    {"cron", "cron", "EXPRESSION", "Five fields as in a crontab, or a name such as @daily. Required without --every.",
     "Five fields, or a name such as @daily", &queue::schedule_timing::cron},
    {"every", "every", "DURATION", "Interval of at least 10 seconds, such as 90, 15m or 2h. Required without --cron.",
     "Seconds", nullptr, &queue::schedule_timing::every_s, queue::schedule_every_s_min, queue::schedule_every_s_max},
    {"time_zone", "time-zone", "ZONE", "IANA time zone of --cron, such as Europe/Berlin. Default: UTC.",
     "An IANA name, by default UTC. Only with `cron`", &queue::schedule_timing::time_zone},
});

inline constexpr auto schedule_option_rows = std::to_array<schedule_option_row>({
    {"overlap", &queue::schedule::skips_overlap, &queue::change_schedule::skips_overlap,
     "With skip, nothing is sent while the previous message is in the queue. Default: allow.", {"allow", "skip"}},
    {"paused", &queue::schedule::paused, &queue::change_schedule::paused,
     "Send nothing until burrow schedule resume."},
});
// clang-format on

/// The fields of a definition, with `message` last.
[[nodiscard]] inline std::vector<std::string> schedule_field_names() {
  std::vector<std::string> names;
  for (const auto& row : schedule_timing_rows) names.emplace_back(row.name);
  for (const auto& row : schedule_option_rows) names.emplace_back(row.name);
  names.emplace_back("message");
  return names;
}

} // namespace burrow
