#include "node/cli/output/job_output.hpp"

#include "node/admin/health/part_texts.hpp"
#include "node/base/text.hpp"

namespace burrow {
namespace {

std::optional<queue::part_counts> part_counts_in(const cli_json& job) {
  const auto parts = job.find("parts");
  if (parts == job.end() || !parts->is_object()) return std::nullopt;
  const auto counter = [&](const char* name) { return static_cast<std::uint32_t>(count_in(*parts, name)); };
  return queue::part_counts{counter("total"), counter("done"), counter("failed")};
}

} // namespace

bool job_waits_for_parts(const cli_json& job) {
  const auto counts = part_counts_in(job);
  return counts && !counts->is_complete();
}

std::string job_parts_text(const cli_json& job) {
  const auto counts = part_counts_in(job);
  return counts ? part_counts_text(*counts) : "";
}

std::string job_state_text(const cli_json& job) {
  if (job_waits_for_parts(job)) return fmt::format("waiting for its parts ({})", job_parts_text(job));
  auto text = text_of(job, "state");
  if (job.contains("due"))
    text += (count_in(job, "attempts") > 0 ? " until its next attempt at " : " until ") + text_of(job, "due");
  if (const auto letter = job.value("dead_letter", cli_json()); letter.is_object())
    text += fmt::format(" ({}), sent to {}", text_of(letter, "reason"), text_of(letter, "queue"));
  return text;
}

std::string job_error_text(const cli_json& job) {
  const auto failure = job.value("last_error", cli_json());
  return failure.is_object() ? one_line(text_of(failure, "text"), 1024) : "";
}

std::string omitted_result_text(const cli_json& job) {
  if (!job.contains("result_omitted")) return {};
  const auto reason = text_of(job, "result_omitted");
  if (reason == "too_large") return "not stored, because it was too large";
  if (reason == "invalid") return "not stored, because it was not valid JSON";
  if (reason == "quota") return "not stored, because the account was over its quota";
  if (reason == "low_disk") return "not stored, because a disk was nearly full";
  return fmt::format("not stored ({})", reason);
}

std::string running_time_text(const cli_json& from, const char* name) {
  if (!from.contains(name) || from.at(name).is_null()) return {};
  const auto milliseconds = count_in(from, name);
  return milliseconds < 1000 ? fmt::format("{} ms", milliseconds)
                             : human_time(static_cast<double>(milliseconds) / 1000);
}

void print_job(const cli_json& job) {
  const auto print_fact = [](std::string_view label, const std::string& text) {
    if (!text.empty()) fmt::print("{:12}{}\n", label, text);
  };
  print_fact("state", job_state_text(job));
  print_fact("attempts", number_of(job, "attempts"));
  print_fact("created", text_of(job, "created"));
  if (job.contains("first_claimed")) print_fact("first claim", text_of(job, "first_claimed"));
  if (!job.at("ended").is_null()) print_fact("ended", text_of(job, "ended"));
  print_fact("kind", one_line(job.value("kind", ""), 128));
  print_fact("task id", one_line(job.value("task_id", ""), 128));
  print_fact("ran for", running_time_text(job, "running_ms"));
  if (!job_waits_for_parts(job)) print_fact("parts", job_parts_text(job));
  print_fact("progress", job.value("progress_json", ""));
  print_fact("last error", job_error_text(job));
  print_fact("result", job.value("result_json", omitted_result_text(job)));
  if (job.value("content_hidden", false)) print_fact("hidden", "progress, last error and result (dashboard.bodies)");
}

} // namespace burrow
