#include "actors/gateway/native/schedule_json.hpp"

#include "actors/common/time_zones.hpp"
#include "actors/gateway/api/schedule_table.hpp"
#include "actors/gateway/api/setting_advice.hpp"
#include "actors/gateway/native/batch_json.hpp"
#include "actors/text/json_members.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/base/nearest.hpp"
#include "cluster/schedule/runs.hpp"

#include <algorithm>
#include <map>

namespace burrow {
namespace {

/// The JSON text of each field that is not null.
using schedule_fields = std::map<std::string, std::string_view, std::less<>>;

problem invalid_schedule(std::string_view field, const std::string& detail) {
  return {problem_type::invalid_parameter, detail, errors_member({{'/' + std::string(field), detail}})};
}

problem unknown_schedule_field(std::string_view name, const std::vector<std::string>& known, std::string_view owner) {
  std::string detail = std::string(owner) + " cannot have ";
  const bool is_short = name.size() <= queue::schedule_word_bytes_max;
  detail += is_short ? "the field `" + std::string(name) + "`." : "such a field.";
  if (const auto similar = is_short ? nearest(name, known) : std::nullopt)
    detail += " Did you mean `" + *similar + "`?";
  detail += " Its fields are:";
  for (const auto& field : known) detail += ' ' + field + (&field == &known.back() ? '.' : ',');
  return {problem_type::invalid_json, std::move(detail), {}};
}

std::optional<problem> read_schedule_fields(std::string_view json, const std::vector<std::string>& known,
                                            std::string_view owner, schedule_fields& out) {
  std::optional<problem> unknown;
  json_scan scan{json};
  scan.space();
  const bool is_object = json_is_valid(json) && json_object(scan, [&](std::string_view name, std::string_view value) {
                           if (std::ranges::find(known, name) == known.end())
                             unknown = unknown_schedule_field(name, known, owner);
                           else if (value == "null" && name != "body")
                             out.erase(std::string(name));
                           else
                             out[std::string(name)] = value;
                           return !unknown;
                         });
  if (is_object || unknown) return unknown;
  return problem{problem_type::invalid_json, std::string(owner) + " must be a JSON object.", {}};
}

std::string_view schedule_field(const schedule_fields& fields, std::string_view name, std::string_view absent = {}) {
  const auto found = fields.find(name);
  return found == fields.end() ? absent : found->second;
}

std::optional<problem> read_scheduled_message(std::string_view json, queue::change_schedule& command) {
  static const std::vector<std::string> known = {"body",        "body_base64", "content_type", "ttl",
                                                 "meta",        "priority",    "group",        "persistent",
                                                 "traceparent", "tracestate",  "dialect_data"};
  if (json.empty()) return invalid_schedule("message", "A schedule needs a `message`, such as {\"body\": \"text\"}.");
  schedule_fields fields;
  if (auto invalid = read_schedule_fields(json, known, "The message of a schedule", fields)) return invalid;
  const std::string envelope =
      json_writer{}.begin_object().begin_array("messages").raw(json).end_array().end_object().take();
  auto batch = read_message_batch(envelope);
  if (auto* const invalid = std::get_if<problem>(&batch)) return std::move(*invalid);
  batch_message& entry = std::get<message_batch>(batch).entries.at(0);
  if (entry.refused) return invalid_schedule("message", entry.why);
  if (entry.body.size() > queue::schedule_body_bytes_max)
    return problem{problem_type::body_too_large, "The message of a schedule can have at most 65536 bytes.", {}};
  auto as_sent = entry.attributes;
  const std::string name_meta(schedules::name_meta), time_meta(schedules::time_meta);
  if (as_sent.meta.contains(name_meta) || as_sent.meta.contains(time_meta) ||
      !add_meta(as_sent, name_meta, command.run.name) || !add_meta(as_sent, time_meta, schedules::format_due_time({})))
    return invalid_schedule("message/meta",
                            "Each run adds the meta `schedule` and `scheduled-at`. Do not set them, and "
                            "leave room for them within 16 names and 4096 bytes.");
  command.message = {.body = std::move(entry.body), .attributes = std::move(entry.attributes)};
  if (entry.ttl) command.message.ttl_s = static_cast<std::uint32_t>(*entry.ttl);
  return std::nullopt;
}

problem unknown_time_zone(const std::string& name) {
  const auto similar = similar_time_zone(name);
  const bool is_offset = similar && similar->starts_with("Etc/GMT");
  const auto* const remark = is_offset ? " Such names have the opposite sign, and no summer time." : "";
  return invalid_schedule("time_zone", "The time zone `" + name + "` is unknown. " +
                                           (similar ? "Did you mean `" + *similar + "`?" + remark
                                                    : "Use an IANA name such as Europe/Berlin. The nodes need the "
                                                      "package tzdata for every zone but UTC."));
}

std::optional<problem> read_cron_timing(const schedule_fields& fields, instant now, queue::change_schedule& command) {
  const auto cron_json = schedule_field(fields, "cron"), zone_json = schedule_field(fields, "time_zone", "\"UTC\"");
  auto& timing = command.timing;
  if (cron_json.starts_with('"')) timing.cron = json_unquoted(cron_json);
  if (timing.cron.empty() || timing.cron.size() > queue::cron_bytes_max)
    return invalid_schedule("cron", "`cron` must be a string of 1 to 512 bytes, such as \"30 2 * * *\".");
  const auto written = timing.cron;
  const auto parts = schedules::split_time_zone(written);
  timing.cron = parts.expression;
  const auto cron = schedules::parse_cron(timing.cron);
  if (!cron) return invalid_schedule("cron", cron.error().context);
  if (zone_json.starts_with('"')) timing.time_zone = json_unquoted(zone_json);
  if (!parts.zone.empty() && fields.contains("time_zone") && parts.zone != timing.time_zone)
    return invalid_schedule("time_zone", "`cron` and `time_zone` name different time zones. Remove one of them.");
  if (!parts.zone.empty()) timing.time_zone = parts.zone;
  if (timing.time_zone.empty() || timing.time_zone.size() > queue::schedule_word_bytes_max)
    return invalid_schedule("time_zone", "`time_zone` must be an IANA name, such as \"Europe/Berlin\".");
  const auto zone = find_time_zone(timing.time_zone);
  if (!zone) return unknown_time_zone(timing.time_zone);
  // The shard's clock may be a little behind this node's.
  command.run.expected = std::max(now - std::chrono::seconds(1), no_instant);
  command.run.due = schedules::next_cron_time(*cron, *zone, command.run.expected).value_or(no_instant);
  return std::nullopt;
}

std::optional<problem> read_schedule_timing(const schedule_fields& fields, instant now,
                                            queue::change_schedule& command) {
  if (fields.contains("cron") == fields.contains("every"))
    return invalid_schedule("cron", "A schedule needs either `cron` or `every`, but not both.");
  if (fields.contains("cron")) return read_cron_timing(fields, now, command);
  if (fields.contains("time_zone")) return invalid_schedule("time_zone", "`time_zone` can be used only with `cron`.");
  const auto seconds = json_natural(schedule_field(fields, "every")).value_or(0);
  if (seconds < queue::schedule_every_s_min || seconds > queue::schedule_every_s_max)
    return invalid_schedule(
        "every", "`every` must be " + allowed_seconds(queue::schedule_every_s_min, queue::schedule_every_s_max) + ".");
  command.timing.every_s = static_cast<std::uint32_t>(seconds);
  return std::nullopt;
}

std::optional<problem> read_schedule_options(const schedule_fields& fields, queue::change_schedule& command) {
  for (const auto& row : schedule_option_rows) {
    const auto json = schedule_field(fields, row.name);
    const auto means = [&](bool value) {
      return !row.is_switch() && json.starts_with('"') ? json_unquoted(json) == row.word(value)
                                                       : json == row.json(value);
    };
    if (!json.empty() && !means(false) && !means(true)) {
      const auto choices = row.is_switch() ? "true or false" : row.json(false) + " or " + row.json(true);
      return invalid_schedule(row.name, '`' + std::string(row.name) + "` must be " + choices + '.');
    }
    command.*row.requested = means(true);
  }
  return std::nullopt;
}

/// Chooses the form that a PUT reads back as the same bytes.
void write_scheduled_body(json_writer& json, std::string_view body, std::string_view content_type, bool as_text) {
  const bool is_json_value =
      content_type == "application/json" && !body.starts_with('"') && json_is_valid(body) && json_compact(body) == body;
  if (is_json_value && !as_text)
    json.key("body").raw(body);
  else if (!content_type.empty() && utf8_is_valid(body))
    json.member("body", body);
  else if (!body.empty())
    json.key("body_base64").base64(body);
}

void write_scheduled_message(json_writer& json, const queue::schedule_message& message, bool body_as_text) {
  const auto& attributes = message.attributes;
  const std::string_view stored = message.body;
  const std::size_t body_size = stored.size() - attributes.trailer_bytes;
  const auto text = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) json.member(name, value);
  };
  json.begin_object();
  write_scheduled_body(json, stored.substr(0, body_size), attributes.content_type, body_as_text);
  text("content_type", attributes.content_type);
  if (message.ttl_s) json.member("ttl", *message.ttl_s);
  if (attributes.priority > 0) json.member("priority", unsigned{attributes.priority});
  text("group", attributes.group);
  if (attributes.persistent) json.member("persistent", *attributes.persistent);
  text("traceparent", attributes.traceparent);
  text("tracestate", attributes.tracestate);
  if (attributes.trailer_bytes > 0) json.key("dialect_data").base64(stored.substr(body_size));
  if (!attributes.meta.empty()) json.key("meta").object_of(attributes.meta);
  json.end_object();
}

void write_next_times(json_writer& json, const queue::schedule& item) {
  const auto times = item.paused ? std::nullopt : schedules::timetable::of(item, find_time_zone);
  instant due = times ? times->first() : item.due;
  json.begin_array();
  for (int n = 0; n < 3 && due != no_instant; ++n) {
    json.value(due);
    due = times ? times->next_after(due) : no_instant;
  }
  json.end_array();
}

} // namespace

std::variant<queue::change_schedule, problem> read_schedule_change(std::string_view json, const std::string& name,
                                                                   bool is_patch, instant now) {
  static const std::vector<std::string> put_fields = schedule_field_names(), patch_fields = {"paused"};
  schedule_fields fields;
  if (auto invalid = is_patch ? read_schedule_fields(json, patch_fields, "A PATCH of a schedule", fields)
                              : read_schedule_fields(json, put_fields, "A schedule", fields))
    return *std::move(invalid);
  queue::change_schedule command{.run = {.name = name}};
  if (auto invalid = read_schedule_options(fields, command)) return *std::move(invalid);
  if (is_patch) {
    if (fields.empty()) return invalid_schedule("paused", "`paused` must be true or false.");
    command.action = queue::schedule_action::set_paused;
    return command;
  }
  command.sets_hold = fields.contains("paused") && !command.paused;
  if (auto invalid = read_schedule_timing(fields, now, command)) return *std::move(invalid);
  if (auto invalid = read_scheduled_message(schedule_field(fields, "message"), command)) return *std::move(invalid);
  return command;
}

std::string schedule_json(const queue::schedule& item, bool body_as_text) {
  json_writer json;
  json.begin_object();
  json.member("name", item.name);
  for (const auto& row : schedule_timing_rows) {
    if (row.text != nullptr)
      json.member(row.name, null_if_empty(item.timing.*row.text));
    else
      json.member(row.name, null_unless(item.timing.*row.seconds > 0, item.timing.*row.seconds));
  }
  if (item.message) write_scheduled_message(json.key("message"), *item.message, body_as_text);
  for (const auto& row : schedule_option_rows) json.key(row.name).raw(row.json(item.*row.stored));
  if (item.is_held) json.member("hold", item.is_bulk_hold ? "bulk" : "single");
  json.member("created", item.created);
  write_next_times(json.key("next"), item);
  if (item.last) {
    json.begin_object("last");
    json.member("due", item.last->due);
    json.member("at", item.last->at);
    json.member("result", item.last->result);
    json.end_object();
  } else {
    json.key("last").null();
  }
  json.member("missed", item.missed);
  return json.end_object().take();
}

} // namespace burrow
