#include "actors/gateway/api/setting_advice.hpp"

#include "cluster/base/nearest.hpp"
#include "cluster/queue/types/settings_table.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace burrow {
namespace {

/// Nested names, and those of other job libraries. The nearest spelling often has another meaning: `result_ttl`
/// resembles `default_ttl`, which discards jobs.
struct mistaken_names {
  std::string_view advice;
  std::array<std::string_view, 8> names;
};

constexpr mistaken_names mistaken_setting_names[] = {
    {"did you mean keep_finished?",
     {"result_ttl", "failure_ttl", "result_expires", "keep_result", "remove_on_complete", "remove_on_fail"}},
    {"did you mean dead_letter.max_claims?",
     {"max_claims", "max_tries", "max_retries", "max_attempts", "max_receive_count", "attempts", "retries", "retry"}},
    {"did you mean dead_letter.queue?", {"queue", "dead_letter_queue", "dlq"}},
    {"did you mean dead_letter.expired?", {"expired"}},
    {"did you mean paused.insert?", {"insert"}},
    {"did you mean paused.take?", {"take"}},
    {"did you mean retry_delay?", {"backoff", "retry_backoff", "default_retry_delay"}},
    {"did you mean rate?", {"rate_limit", "limiter"}},
    {"did you mean default_ttl?", {"ttl", "message_ttl"}},
    {"did you mean default_hide?", {"delay", "default_delay", "delay_seconds"}},
    {"a worker limits the time of a job, with job_timeout or --job-timeout.",
     {"timeout", "default_timeout", "job_timeout", "time_limit"}},
    {"a worker chooses how long its claims last, with hide.", {"visibility_timeout", "lock_duration"}},
    {"each worker has its own concurrency, and max_claimed limits their total.", {"concurrency"}},
};

/// The same for `max_tries`, `max-tries` and `maxTries`.
std::string folded_setting_name(std::string_view name) {
  std::string folded;
  for (const char c : name)
    if (c != '_' && c != '-') folded += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return folded;
}

/// Empty if the table lacks the name.
std::string_view advice_for_mistaken_name(std::string_view name) {
  const auto folded = folded_setting_name(name);
  for (const auto& row : mistaken_setting_names)
    for (const auto known : row.names)
      if (!known.empty() && folded_setting_name(known) == folded) return row.advice;
  return {};
}

std::vector<std::string> setting_names_in(std::string_view parent) {
  if (parent == "dead_letter") return {"queue", "max_claims", "expired"};
  std::vector<std::string> names;
  for (const auto& row : queue::setting_rows) {
    const auto dot = row.name.find('.');
    if (!row.is_nested() && parent.empty()) names.emplace_back(row.name);
    if (row.is_nested() && row.name.substr(0, dot) == parent) names.emplace_back(row.name.substr(dot + 1));
  }
  return names;
}

/// The advice writes a nested name as the CLI takes it, and a user may copy that into JSON or YAML.
std::string advice_for_dotted_name(std::string_view name) {
  const auto dot = name.find('.');
  if (dot == 0 || dot == std::string_view::npos) return {};
  const std::string parent(name.substr(0, dot)), field(name.substr(dot + 1));
  if (std::ranges::count(setting_names_in(parent), field) == 0) return {};
  return "write " + field + " as a field of the object " + parent + '.';
}

std::string advice_for_setting_name(std::string_view name, std::string_view parent) {
  if (const auto advice = advice_for_mistaken_name(name); !advice.empty()) return std::string(advice);
  if (auto advice = advice_for_dotted_name(name); !advice.empty()) return advice;
  // A misspelt name from the table gets the table's advice too, unless a setting is at least as near.
  auto names = setting_names_in(parent);
  for (const auto& row : mistaken_setting_names)
    for (const auto known : row.names)
      if (known.find('_') != std::string_view::npos) names.emplace_back(known); // a short word resembles too much
  const auto similar = nearest(name, names);
  if (!similar) return {};
  const auto advice = advice_for_mistaken_name(*similar);
  return advice.empty() ? "did you mean " + *similar + '?' : std::string(advice);
}

} // namespace

std::string unknown_setting_text(std::string_view name, std::string_view parent) {
  auto advice = advice_for_setting_name(name, parent);
  // On this queue, the setting would apply to live jobs.
  if (parent == "dead_letter" && advice.find("ttl") != std::string::npos)
    advice = "set default_ttl on the dead-letter queue itself.";
  return advice.empty() ? "There is no such setting." : "There is no such setting; " + advice;
}

std::string days_remark(std::uint64_t seconds) {
  constexpr std::uint64_t seconds_per_day = 86'400;
  if (seconds == 0 || seconds % seconds_per_day != 0) return {};
  return " (" + std::to_string(seconds / seconds_per_day) + (seconds == seconds_per_day ? " day)" : " days)");
}

std::string allowed_seconds(std::uint64_t low, std::uint64_t high) {
  return "a whole number of seconds from " + std::to_string(low) + " to " + std::to_string(high) + days_remark(high);
}

std::string rate_remark(std::string_view name) {
  const auto period = std::string(name) + "_period";
  if (std::ranges::count(queue::setting_rows, std::string_view(period), &queue::setting_row::name) == 0) return {};
  return "; it counts messages per " + period + ", so 100 a minute is " + std::string(name) + "=100 with " + period +
         "=60";
}

std::string allowed_count(std::string_view name, std::uint64_t low, std::uint64_t high) {
  return "an integer from " + std::to_string(low) + " to " + std::to_string(high) + rate_remark(name);
}

} // namespace burrow
