#include "node/cli/commands/definitions/creation_pauses.hpp"

#include "cluster/queue/types/settings_table.hpp"
#include "node/cli/commands/definitions/kept_settings.hpp"
#include "node/cli/commands/definitions/schedule_definitions.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace burrow {
namespace {

std::string read_creation_pause(definitions::json& item, const std::string& name, const std::vector<std::string>& words,
                                definitions& to) {
  const auto value = item.at(creation_pause_field);
  item.erase(creation_pause_field);
  if (value.is_null() || value == false) return {};
  if (value.is_string() && std::ranges::count(words, value.get<std::string>()) == 0)
    return fmt::format("{} must be one of true, false, {}", creation_pause_field, fmt::join(words, ", "));
  to.creation_pauses[name] = value;
  return {};
}

/// Sets the properties itself, because `Prefer: hold-pause` would also hold a direction that the file declares.
void pause_new_queue(const definitions& wanted, apply_step& step) {
  for (const auto& direction : queue::pause_directions) {
    if (!is_created_paused(wanted, step.name, direction.name)) continue;
    if (!step.body["paused"].emplace(direction.name, true).second) continue;
    step.body["dialect_data"]["properties"][direction.property] = "true";
    step.detail += fmt::format("{}paused for {}s", step.detail.empty() ? "" : ", ", direction.name);
  }
}

void pause_new_schedule(const definitions::json& pause, apply_step& step) {
  if (!step.body.emplace("paused", true).second) return;
  step.preference = pause == "bulk" ? "hold-pause=bulk" : "hold-pause";
  step.detail = "paused";
}

} // namespace

std::string read_queue_creation_pause(definitions::json& item, definitions& to) {
  return read_creation_pause(item, item.at("queue").get<std::string>(), {"insert", "take"}, to);
}

std::string read_schedule_creation_pause(definitions::json& item, definitions& to) {
  return read_creation_pause(item, schedule_name(item), {"bulk"}, to);
}

std::map<std::string, definitions::json> operator_pauses(const definitions& current) {
  std::map<std::string, definitions::json> pauses;
  for (const auto& [name, values] : current.queues.value()) {
    const auto directions = held_directions(values);
    if (directions.size() == 1) pauses[name] = directions.front();
    if (directions.size() > 1) pauses[name] = true;
  }
  for (const auto& [name, item] : current.schedules.value())
    if (item.contains("hold")) pauses[name] = item.at("hold") == "bulk" ? item.at("hold") : definitions::json(true);
  return pauses;
}

bool is_created_paused(const definitions& wanted, const std::string& queue_name, std::string_view direction) {
  const auto pause = wanted.creation_pauses.find(queue_name);
  return pause != wanted.creation_pauses.end() && (pause->second == true || pause->second == std::string{direction});
}

void plan_creation_pauses(const definitions& wanted, apply_plan& plan) {
  for (auto& step : plan.steps) {
    if (step.action != "create" || !wanted.creation_pauses.contains(step.name)) continue;
    if (step.kind == "queue") pause_new_queue(wanted, step);
    if (step.kind == "schedule") pause_new_schedule(wanted.creation_pauses.at(step.name), step);
  }
}

} // namespace burrow
