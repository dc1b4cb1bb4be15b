#include "node/cli/commands/definitions/schedule_definitions.hpp"

#include "actors/gateway/api/schedule_table.hpp"
#include "node/base/text.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

std::string schedule_step_path(const definitions::json& entry) {
  const std::string queue = entry.at("queue");
  const auto slash = queue.find('/');
  return fmt::format("/v1.0/{}/{}/~schedules/{}", url_segment(queue.substr(0, slash)),
                     url_segment(queue.substr(slash + 1)), url_segment(entry.at("name").get<std::string>()));
}

std::string schedule_timing_text(const queue::schedule_timing& timing) {
  return timing.every_s > 0 ? fmt::format("every {} s", timing.every_s) : timing.cron + " in " + timing.time_zone;
}

/// Empty if the schedules are equal, however their definitions are written.
std::string schedule_differences(const definitions::json& current, const definitions::json& wanted) {
  const auto before = parse_schedule(current.at("name"), schedule_request_body(current).dump());
  const auto after = parse_schedule(wanted.at("name"), schedule_request_body(wanted).dump());
  if (!before || !after) return "all fields"; // this machine lacks the time zone
  std::string out;
  const auto add = [&](bool differs, const std::string& text) {
    if (differs) out += (out.empty() ? "" : ", ") + text;
  };
  add(before->timing != after->timing,
      schedule_timing_text(before->timing) + " -> " + schedule_timing_text(after->timing));
  for (const auto& row : schedule_option_rows) {
    const bool value = (*after).*row.requested;
    add((*before).*row.requested != value,
        row.name + (row.is_switch() ? (value ? "" : ": false") : ": " + row.word(value)));
  }
  add(before->message != after->message, "message");
  return out;
}

} // namespace

definitions::json schedule_definition(const definitions::json& schedule) {
  definitions::json out{
      {"queue", schedule.at("account").get<std::string>() + '/' + schedule.at("queue").get<std::string>()}};
  out["name"] = schedule.at("name");
  for (const auto& field : schedule_field_names())
    if (schedule.contains(field) && !schedule.at(field).is_null()) out[field] = schedule.at(field);
  if (schedule.contains("hold")) out["hold"] = schedule.at("hold");
  return out;
}

std::string schedule_name(const definitions::json& entry) {
  return entry.at("queue").get<std::string>() + '/' + entry.at("name").get<std::string>();
}

definitions::json schedule_request_body(definitions::json entry) {
  entry.erase("queue");
  entry.erase("name");
  entry.erase("hold");
  return entry;
}

void plan_schedule_deletions(const definitions& current, const definitions& wanted, const apply_options& options,
                             apply_plan& plan) {
  if (!wanted.schedules || !current.schedules) return;
  for (const auto& [name, entry] : *current.schedules) {
    if (wanted.schedules->contains(name)) continue;
    if (options.prune)
      plan.steps.push_back({"delete", "schedule", name, "", "DELETE", schedule_step_path(entry), nullptr});
    else
      ++plan.not_in_file;
  }
}

void plan_schedules(const definitions& current, const definitions& wanted, apply_plan& plan) {
  if (!wanted.schedules || !current.schedules) return;
  for (auto [name, entry] : *wanted.schedules) {
    const std::string queue = entry.at("queue");
    const auto found = current.schedules->find(name);
    const bool exists = found != current.schedules->end();
    if (exists && found->second.at("paused") == true && !entry.contains("paused")) {
      entry["paused"] = true;
      const char* const reason =
          wanted.ignored_resumes.contains(name)
              ? R"(, and "paused": false is ignored in an old export unless you add "revision": 1 to the file)"
              : "";
      auto& reports = wanted.creation_pauses.contains(name) ? plan.notes : plan.kept_pauses;
      reports.push_back(fmt::format("schedule {} is paused{}; to resume it, run burrow schedule resume {} {}", name,
                                    reason, queue, entry.at("name").get<std::string>()));
    }
    std::string detail = entry.value("paused", false) ? "paused" : "";
    if (exists) detail = schedule_differences(found->second, entry);
    if (exists && detail.empty()) continue;
    plan.steps.push_back({exists ? "change" : "create", "schedule", name, std::move(detail), "PUT",
                          schedule_step_path(entry), schedule_request_body(entry), queue});
  }
}

} // namespace burrow
