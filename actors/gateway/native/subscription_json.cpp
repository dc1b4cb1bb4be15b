#include "actors/gateway/native/subscription_json.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/filters/policy_text.hpp"
#include "actors/gateway/api/references.hpp"
#include "actors/gateway/api/setting_advice.hpp"
#include "actors/gateway/api/written_arns.hpp"
#include "actors/text/json_members.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <array>

namespace burrow {
namespace {

using field_problem = std::optional<problem>;

problem field_must_be(std::string_view field, const std::string& expected) {
  return invalid_subscription_field(field, "`" + std::string{field} + "` must be " + expected + ".");
}

problem unknown_subscription_field(std::string_view name) {
  constexpr std::size_t quoted_bytes_max = 64;
  const auto shown = name.size() <= quoted_bytes_max ? "The field `" + std::string{name} + "`" : "A field";
  std::string detail = shown + " is unknown. The fields are url, queue, headers, dead_letter, max_attempts, ";
  for (const auto& row : subscription_rows) detail.append(row.name).append(", ");
  return {
      problem_type::invalid_json, detail + "filter, filter_scope, envelope, dialect_data, ttl, paused and secret.", {}};
}

field_problem read_text_field(std::string_view field, std::string_view json, std::optional<std::string>& out) {
  if (json != "null" && (!json.starts_with('"') || json == "\"\"")) return field_must_be(field, "a non-empty string");
  out = json == "null" ? std::string{} : json_unquoted(json);
  return std::nullopt;
}

field_problem read_queue_field(std::string_view field, std::string_view json, std::optional<std::string>& out) {
  if (auto why = read_text_field(field, json, out)) return why;
  if (json == "null" || referenced_name(*out)) return std::nullopt;
  auto why = field_must_be(field, "a valid queue name");
  why.type = problem_type::invalid_name;
  return why;
}

field_problem read_headers_field(std::string_view json, subscription_fields& out) {
  auto& headers = out.headers.emplace();
  if (json == "null") return std::nullopt;
  json_scan scan{json};
  const bool has_only_strings = json_object(scan, [&](std::string_view name, std::string_view value) {
    if (value.starts_with('"')) headers.emplace_back(name, json_unquoted(value));
    return value.starts_with('"');
  });
  if (has_only_strings) return std::nullopt;
  return field_must_be("headers", "an object of strings");
}

struct number_range {
  std::uint64_t min = 0, max = 0, standard = 0;
  bool is_duration = false;
};

template <class Number>
field_problem read_number_field(std::string_view field, std::string_view json, number_range range,
                                std::optional<Number>& out) {
  // A negative result becomes larger than any maximum.
  const auto number = json == "null" ? range.standard : static_cast<std::uint64_t>(json_natural(json).value_or(-1));
  if (number < range.min || number > range.max)
    return field_must_be(field, range.is_duration ? allowed_seconds(range.min, range.max)
                                                  : allowed_count(field, range.min, range.max));
  out = static_cast<Number>(number);
  return std::nullopt;
}

field_problem read_flag_field(std::string_view field, std::string_view json, std::optional<bool>& out) {
  if (json != "true" && json != "false" && json != "null") return field_must_be(field, "true or false");
  out = json == "true";
  return std::nullopt;
}

field_problem read_control_field(const subscription_row& row, std::string_view json, subscription_fields& out) {
  const std::string_view name = row.name;
  const number_range range{row.min, row.max, row.default_value(), row.type == queue::setting_type::seconds};
  if (name == "rate") return read_number_field(name, json, range, out.rate);
  if (name == "rate_period") return read_number_field(name, json, range, out.rate_period_s);
  std::optional<bool> flag;
  std::optional<std::uint64_t> number;
  if (auto why = row.is_switch() ? read_flag_field(name, json, flag) : read_number_field(name, json, range, number))
    return why;
  out.controls[&row] = number.value_or(flag == true ? 1 : 0);
  return std::nullopt;
}

field_problem read_ttl_field(std::string_view json, subscription_fields& out) {
  const std::int64_t seconds = json == "null" ? 0 : json_natural(json).value_or(-1);
  if (seconds < 0 || seconds > limits::ttl_s_max) return field_must_be("ttl", allowed_seconds(0, limits::ttl_s_max));
  out.ttl = std::chrono::seconds{seconds};
  return std::nullopt;
}

/// The policy can also be given as a string that contains it.
field_problem read_filter_field(std::string_view json, subscription_fields& out) {
  if (json != "null" && !json.starts_with('{') && !json.starts_with('"')) return field_must_be("filter", "an object");
  const std::string text = json == "null" ? "" : json.starts_with('"') ? json_unquoted(json) : json_compact(json);
  out.filter = filters::is_empty_policy(text) ? std::string{} : text;
  return std::nullopt;
}

field_problem read_filter_scope_field(std::string_view json, subscription_fields& out) {
  const std::string name = json == "null" ? "attributes" : json.starts_with('"') ? json_unquoted(json) : "";
  if (name != "attributes" && name != "body") return field_must_be("filter_scope", "attributes or body");
  out.filter_scope = name == "body" ? queue::filter_scope::body : queue::filter_scope::attributes;
  return std::nullopt;
}

field_problem read_sns_data_field(std::string_view json, subscription_fields& out) {
  if (json == "null") return std::nullopt;
  const std::string text = json.starts_with('"') ? json_unquoted(json) : "";
  if (!text.starts_with('{') || !json_is_valid(text) || text.size() > queue::dialect_options_bytes_max)
    return field_must_be("dialect_data", "as a subscription of SNS has returned it");
  out.dialect_data = text;
  return std::nullopt;
}

field_problem read_subscription_field(std::string_view name, std::string_view json, subscription_fields& out) {
  if (name == "url") return read_text_field(name, json, out.url);
  if (name == "queue") return read_queue_field(name, json, out.queue);
  if (name == "dead_letter") return read_queue_field(name, json, out.dead_letter);
  if (name == "headers") return read_headers_field(json, out);
  if (name == "max_attempts")
    return read_number_field(
        name, json, {1, limits::dead_letter_claims_max, queue::subscription_options{}.max_attempts}, out.max_attempts);
  for (const auto& row : subscription_rows)
    if (name == row.name) return read_control_field(row, json, out);
  if (name == "filter") return read_filter_field(json, out);
  if (name == "filter_scope") return read_filter_scope_field(json, out);
  if (name == "envelope") return read_flag_field(name, json, out.envelope);
  if (name == "dialect_data") return read_sns_data_field(json, out);
  if (name == "ttl") return read_ttl_field(json, out);
  if (name == "secret") return read_text_field(name, json, out.secret);
  if (name == "paused") return read_flag_field(name, json, out.paused);
  return unknown_subscription_field(name);
}

/// A name that stays the same keeps the ARN that it was written as.
void set_receiver(queue::subscription_options& options, std::string& stored, const char* attribute,
                  const std::string& written) {
  const std::string name = written.empty() ? written : *referenced_name(written);
  if (const auto prefix = arn_prefix_of(written); name_problem(prefix).empty() && written.ends_with(name))
    set_written_arn_prefix(options, attribute, prefix);
  else if (!stored.empty() && stored != name)
    set_written_arn_prefix(options, attribute, {});
  stored = name;
}

void write_arn_field(json_writer& json, json_name field, const std::string& prefix, const std::string& name) {
  if (!prefix.empty() && !name.empty()) json.member(field, prefix + name);
}

void write_target_fields(json_writer& json, const queue::subscription_options& options) {
  json.member("url", null_if_empty(options.url));
  json.member("queue", null_if_empty(options.queue));
  json.begin_object("headers");
  const bool are_readable = options.controls.sealed_headers.empty();
  for (const auto& [name, value] : options.headers) json.member(name, null_unless(are_readable, value));
  json.end_object();
  json.member("dead_letter", null_if_empty(options.dead_letter));
  write_arn_field(json, "queue_arn", written_arn_prefix(options, target_arn_attribute), options.queue);
  write_arn_field(json, "dead_letter_arn", written_arn_prefix(options, dead_letter_arn_attribute), options.dead_letter);
  json.member("max_attempts", null_unless(!options.url.empty(), options.max_attempts));
  constexpr std::array<std::string_view, 3> formats{"raw", "zaqar", "sns"};
  json.member("format", formats.at(static_cast<std::size_t>(options.format)));
}

void write_topic_fields(json_writer& json, const queue::subscription_options& options) {
  const queue::topic_options& topic = options.topic;
  json.key("filter").raw(json_is_valid(topic.filter) ? json_compact(topic.filter) : "null");
  json.member("filter_scope", topic.scope == queue::filter_scope::body ? "body" : "attributes");
  if (options.format != queue::delivery_format::sns) return;
  json.member("envelope", topic.enveloped);
  json.member("dialect_data", json_is_valid(options.dialect_options) ? options.dialect_options : "{}");
}

void write_control_fields(json_writer& json, const queue::subscription_view& view) {
  const bool has_url = !view.record.options.url.empty();
  for (const auto& row : subscription_rows) {
    const std::uint64_t value = row.access.get(view);
    if (row.needs_url != nullptr && !has_url)
      json.key(row.name).null();
    else if (row.is_switch())
      json.member(row.name, value != 0);
    else
      json.member(row.name, value);
  }
  json.member("ordered", null_unless(has_url, view.ordered));
}

void write_attempt_result(json_writer& json, queue::delivery_attempt attempt) {
  // The text may quote a certificate, or be cut within a character.
  const auto is_not_ascii = [](char c) { return static_cast<unsigned char>(c) > 0x7F; };
  if (!utf8_is_valid(attempt.error)) std::ranges::replace_if(attempt.error, is_not_ascii, '?');
  json.member("time", attempt.at);
  json.member("status", null_unless(attempt.status != 0, attempt.status));
  json.member("error", null_if_empty(attempt.error));
}

void write_attempt_fields(json_writer& json, const queue::subscription_view& view) {
  const auto& record = view.record;
  if (record.last_attempt) {
    json.begin_object("last_attempt");
    write_attempt_result(json, *record.last_attempt);
    json.end_object();
  } else {
    json.key("last_attempt").null();
  }
  json.member("failing_since", view.health.since);
  json.begin_array("recent_attempts");
  for (auto attempt = record.recent_attempts.rbegin(); attempt != record.recent_attempts.rend(); ++attempt)
    json.raw(attempt_json(*attempt));
  json.end_array();
}

} // namespace

std::string attempt_json(const queue::delivery_attempt& attempt) {
  json_writer json;
  json.begin_object();
  write_attempt_result(json, attempt);
  json.member("duration_ms", attempt.duration_ms);
  json.member("webhook_id", null_if_empty(attempt.message));
  json.member("attempt", attempt.number);
  return json.end_object().take();
}

void subscription_fields::apply_to(burrow::queue::subscription_options& options) const {
  if (url) options.url = *url;
  if (headers) {
    options.headers = *headers;
    options.controls.sealed_headers.clear();
  }
  for (const auto& [row, value] : controls) row->access.set(options.controls, value);
  if (max_attempts) options.max_attempts = *max_attempts;
  if (filter) options.topic.filter = *filter;
  if (filter_scope) options.topic.scope = *filter_scope;
  if (envelope) options.topic.enveloped = *envelope;
  if (dialect_data) {
    options.format = burrow::queue::delivery_format::sns;
    options.dialect_options = *dialect_data;
  }
  if (queue) set_receiver(options, options.queue, target_arn_attribute, *queue);
  if (dead_letter) set_receiver(options, options.dead_letter, dead_letter_arn_attribute, *dead_letter);
}

problem invalid_subscription_field(std::string_view field, std::string detail) {
  return {problem_type::invalid_parameter, std::move(detail), json_object_with("parameter", field)};
}

std::variant<subscription_fields, problem> read_subscription_fields(std::string_view text) {
  problem not_an_object{problem_type::invalid_json, "The body must be a JSON object.", {}};
  if (!json_is_valid(text)) return not_an_object;
  subscription_fields out;
  field_problem why;
  json_scan scan{text};
  const bool is_whole = json_object(scan, [&](std::string_view name, std::string_view value) {
    why = read_subscription_field(name, value, out);
    return !why;
  });
  if (!is_whole) return why.value_or(not_an_object);
  if (out.secret && out.secret->empty()) out.secret.reset();
  return out;
}

std::string subscription_json(const queue::subscription_view& view, instant now, std::string_view secret) {
  const auto& record = view.record;
  json_writer json;
  json.begin_object();
  json.member("id", record.id);
  json.member("source", view.source.queue);
  write_target_fields(json, record.options);
  write_control_fields(json, view);
  write_topic_fields(json, record.options);
  if (record.options.format == queue::delivery_format::sns && !record.options.url.empty())
    json.member("confirmed", record.confirmed);
  json.member("paused", view.paused);
  json.member("created", record.created);
  json.member("expires", record.expires);
  json.member("delivery_queue", queue::delivery_queue_name(view.source.queue, record.id));
  json.begin_object("backlog");
  json.member("visible", view.visible);
  json.member("delayed", view.delayed);
  json.member("claimed", view.claimed);
  json.end_object();
  write_attempt_fields(json, view);
  const bool previous_signs = !record.previous_secret.empty() && record.previous_secret_expires > now;
  json.member("previous_secret_expires", previous_signs ? record.previous_secret_expires : no_instant);
  if (!secret.empty()) json.member("secret", secret);
  return json.end_object().take();
}

} // namespace burrow
