#include "node/cli/commands/definitions/kept_settings.hpp"

#include "actors/gateway/api/idle_settings.hpp"
#include "cluster/queue/types/settings_table.hpp"
#include "node/cli/commands/definitions/creation_pauses.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace burrow {
namespace {

using kept_json = definitions::json;

/// An empty object if it is absent.
kept_json object_at(const kept_json& parent, const char* name) {
  return parent.contains(name) && parent.at(name).is_object() ? parent.at(name) : kept_json::object();
}

kept_json properties_in(const kept_json& settings) {
  return object_at(object_at(settings, "dialect_data"), "properties");
}

/// SQS and Zaqar leave labels or properties with their own prefix.
bool has_value_of_api(const kept_json& settings, std::string_view prefix) {
  for (const auto& values : {object_at(settings, "labels"), properties_in(settings)})
    for (const auto& value : values.items())
      if (value.key().starts_with(prefix)) return true;
  return false;
}

bool is_managed_by_aws(const std::string& name, const kept_json& settings) {
  return name.ends_with(sns_topic_suffix()) || has_value_of_api(settings, "sqs.");
}

/// The native settings in which other APIs store the attributes of this queue.
std::vector<std::string> settings_of_other_apis(const std::string& name, const kept_json& current) {
  std::vector<std::string> names;
  const bool is_aws = is_managed_by_aws(name, current), is_zaqar = has_value_of_api(current, "burrow:zaqar:");
  if (is_aws) names.insert(names.end(), {"topic", "groups", "max_body"});
  if ((is_aws && !current.contains("topic")) || is_zaqar) names.insert(names.end(), {"default_ttl", "default_hide"});
  // A native rule has such data too, if the nodes' default ttl has changed since it was set.
  constexpr int zaqar_fallback_ttl_s = 14 * 86'400;
  const auto rule = object_at(object_at(current, "dialect_data"), "dead_letter");
  if (!rule.value("resets_ttl", true) || rule.value("fallback_ttl", 0) == zaqar_fallback_ttl_s ||
      (is_zaqar && !rule.empty()))
    names.emplace_back("dead_letter");
  return names;
}

/// Whether the file has this label or property. A long attribute continues in the labels NAME.1, NAME.2 and so on.
bool names_value(const kept_json& wanted, std::string name) {
  if (name.starts_with("sqs.") && !name.starts_with("sqs.tag.")) name = name.substr(0, name.find('.', 4));
  return object_at(wanted, "labels").contains(name) || properties_in(wanted).contains(name);
}

/// With null or {}, a file removes all of a kind.
bool clears_field(const kept_json& wanted, const char* field) {
  return wanted.contains(field) && wanted.at(field).empty();
}

void keep_values(const kept_json& current, bool keeps_labels, kept_json& wanted) {
  const auto file = wanted;
  const auto labels = object_at(current, "labels"), properties = properties_in(current);
  for (const auto& label : labels.items())
    if (keeps_labels && !clears_field(file, "labels") && !names_value(file, label.key()))
      wanted["labels"][label.key()] = label.value();
  if (clears_field(file, "dialect_data")) return;
  for (const auto& property : properties.items())
    if (!names_value(file, property.key())) wanted["dialect_data"]["properties"][property.key()] = property.value();
  const auto data = object_at(current, "dialect_data");
  if (data.contains("dead_letter") && !object_at(file, "dead_letter").empty())
    wanted["dialect_data"].emplace("dead_letter", kept_json(data.at("dead_letter")));
}

/// Applications set these in code, and resetting them would erase results.
void keep_ending_limits(const std::string& name, const kept_json& current, kept_json& wanted, apply_plan& plan) {
  if (wanted.value("topic", kept_json()) == true) return; // a topic cannot have them
  std::vector<std::string> kept;
  for (const char* const setting : {"keep_finished", "keep_finished_bytes"}) {
    if (!current.contains(setting) || wanted.contains(setting)) continue;
    wanted[setting] = current.at(setting);
    kept.push_back(fmt::format("{}={}", setting, current.at(setting).dump()));
  }
  if (!kept.empty())
    plan.notes.push_back(fmt::format("queue {} keeps {}, which the file omits; write null to reset a setting", name,
                                     fmt::join(kept, " and ")));
}

} // namespace

definitions::json with_kept_settings(const std::string& name, const kept_json& current, kept_json wanted,
                                     apply_plan& plan) {
  // SQS gives a standard queue fair groups without being asked, and they exclude these two.
  const bool excludes_groups =
      current.value("groups", kept_json()) == "fair" &&
      (wanted.value("order", kept_json()) == "lifo" || wanted.value("priorities", kept_json()) > 1);
  std::vector<std::string> kept;
  for (const auto& setting : settings_of_other_apis(name, current)) {
    if (!current.contains(setting) || wanted.contains(setting) || (setting == "groups" && excludes_groups)) continue;
    wanted[setting] = current.at(setting);
    kept.push_back(setting);
  }
  if (!kept.empty())
    plan.notes.push_back(fmt::format("queue {} keeps what SQS, SNS or Zaqar manage: {}; write null to reset a setting",
                                     name, fmt::join(kept, ", ")));
  keep_ending_limits(name, current, wanted, plan);
  keep_values(without_holds(current), is_managed_by_aws(name, current), wanted);
  return wanted;
}

void keep_holds(const definitions& file, const std::string& name, const kept_json& current, kept_json& wanted,
                apply_plan& plan) {
  if (wanted.contains("paused") && wanted.at("paused").is_null()) return;
  for (const auto& direction : held_directions(current)) {
    if (!wanted["paused"].emplace(direction, true).second) continue;
    auto& reports = is_created_paused(file, name, direction) ? plan.notes : plan.kept_pauses;
    reports.push_back(
        fmt::format("queue {0} stays paused for {1}s; to resume it, run burrow queue resume {0}", name, direction));
  }
}

definitions::json with_kept_fields(const kept_json& current, kept_json wanted) {
  const auto named = wanted.value("named", kept_json::array());
  const auto is_named = [&](const char* field) { return std::find(named.begin(), named.end(), field) != named.end(); };
  // A complete declaration has one of these fields, and omits only defaults.
  if (current.at("format") == "raw" || is_named("dialect_data") || is_named("format")) return wanted;
  const auto keep = [&](std::initializer_list<const char*> fields) {
    for (const auto* const field : fields)
      if (!is_named(field)) wanted[field] = current.at(field);
  };
  keep({"format", "max_attempts"});
  if (current.at("format") == "zaqar") keep({"headers", "expires"});
  if (current.at("format") == "sns") keep({"filter", "filter_scope", "envelope", "dead_letter", "dialect_data"});
  return wanted;
}

void correct_idle_settings(const std::string& name, const kept_json& current, kept_json& wanted, apply_plan& plan) {
  const auto next = parse_queue_settings(wanted.dump());
  if (!next || !has_dependent_setting(next->values.rules)) return; // the check of the plan reports invalid settings
  const auto stored = parse_queue_settings(current.dump());
  for (const auto& idle :
       new_idle_settings(name, stored ? stored->values.rules : queue::queue_rules{}, next->values.rules)) {
    plan.warnings.push_back(fmt::format("queue {}: {} is {}, because it {}", name, idle.name,
                                        idle.effective ? "lowered" : "left out", idle.why));
    if (idle.effective)
      wanted[idle.name] = *idle.effective;
    else
      wanted.erase(idle.name);
  }
}

void note_unmarked_zaqar_defaults(const std::string& name, const kept_json& current, const kept_json& wanted,
                                  apply_plan& plan) {
  for (const char* const setting : {"default_ttl", "default_hide"})
    if (current.contains(setting) && !wanted.contains(setting))
      plan.notes.push_back(
          fmt::format("queue {0} loses its {1}; if a Zaqar client set it before 0.4.0, add {1}: {2} to the file", name,
                      setting, current.at(setting).dump()));
}

std::map<std::string, std::string> queues_needing_settings(const definitions& current, const definitions& wanted) {
  std::map<std::string, std::string> names;
  const auto add_receiver = [&](const std::string& referrer, const kept_json& receiver) {
    if (receiver.is_string())
      names.emplace(referrer.substr(0, referrer.find('/') + 1) + receiver.get<std::string>(), referrer);
  };
  const auto add_source = [&](const std::string& referrer, const std::string& source) {
    if (source.ends_with(sns_topic_suffix())) names.emplace(source, referrer);
  };
  const std::map<std::string, kept_json> none;
  for (const auto& [name, declared] : wanted.queues ? *wanted.queues : none) {
    apply_plan unused;
    const auto& existing = current.queues.value();
    const auto values =
        existing.contains(name) ? with_kept_settings(name, existing.at(name), declared, unused) : declared;
    const bool is_redrive_policy = object_at(object_at(values, "dialect_data"), "dead_letter")["resets_ttl"] == false;
    if (is_redrive_policy) add_receiver(name, object_at(values, "dead_letter")["queue"]);
  }
  for (const auto& [name, declared] : wanted.subscriptions ? *wanted.subscriptions : none) {
    const auto& existing = current.subscriptions ? *current.subscriptions : none;
    const auto item = existing.contains(name) ? with_kept_fields(existing.at(name), declared) : declared;
    add_source(name, item.at("source"));
    if (item.at("format") != "sns") continue;
    for (const char* const field : {"queue", "dead_letter"}) add_receiver(name, item.at(field));
  }
  for (const auto& entry : wanted.schedules ? *wanted.schedules : none)
    add_source(entry.first, entry.second.at("queue"));
  return names;
}

std::map<std::string, std::string> receivers_to_restore(const definitions& current, definitions wanted) {
  for (const auto& name : wanted.exported_subscriptions)
    if (current.subscriptions.value().contains(name)) wanted.subscriptions.value().erase(name);
  return queues_needing_settings(current, wanted);
}

std::vector<std::string> held_directions(const kept_json& settings) {
  const auto properties = properties_in(settings);
  std::vector<std::string> names;
  for (const auto& direction : queue::pause_directions)
    if (properties.contains(direction.property)) names.emplace_back(direction.name);
  return names;
}

definitions::json exported_settings(kept_json settings) {
  const auto properties = properties_in(settings);
  auto paused = object_at(settings, "paused");
  for (const auto& direction : queue::pause_directions)
    if (properties.contains(direction.property) || paused[direction.name] != true) paused.erase(direction.name);
  if (paused.empty())
    settings.erase("paused");
  else
    settings["paused"] = std::move(paused);
  return without_holds(std::move(settings));
}

definitions::json without_holds(kept_json settings) {
  if (properties_in(settings).empty()) return settings;
  auto& data = settings.at("dialect_data");
  for (const auto& direction : queue::pause_directions) data.at("properties").erase(direction.property);
  if (data.at("properties").empty()) data.erase("properties");
  if (data.empty()) settings.erase("dialect_data");
  return settings;
}

} // namespace burrow
