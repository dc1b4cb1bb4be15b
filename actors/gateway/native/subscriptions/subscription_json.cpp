#include "actors/gateway/native/subscriptions/subscription_json.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/text/json_members.hpp"
#include "actors/gateway/text/json_write.hpp"

#include <algorithm>

namespace burrow {
namespace {

using field_problem = std::optional<problem>;

problem field_must_be(std::string_view field, const std::string& expected) {
  return invalid_subscription_field(field, "`" + std::string{field} + "` must be " + expected + ".");
}

problem unknown_subscription_field(std::string_view name) {
  constexpr std::size_t quoted_bytes_max = 64;
  const auto shown = name.size() <= quoted_bytes_max ? "The field `" + std::string{name} + "`" : "A field";
  return {problem_type::invalid_json,
          shown + " is unknown. The fields are url, queue, headers, dead_letter, max_attempts, ttl, paused and secret.",
          {}};
}

field_problem read_text_field(std::string_view field, std::string_view json, std::optional<std::string>& out) {
  if (json != "null" && (!json.starts_with('"') || json == "\"\"")) return field_must_be(field, "a non-empty string");
  out = json == "null" ? std::string{} : json_unquoted(json);
  return std::nullopt;
}

field_problem read_queue_field(std::string_view field, std::string_view json, std::optional<std::string>& out) {
  if (auto why = read_text_field(field, json, out)) return why;
  if (json == "null" || name_problem(*out).empty()) return std::nullopt;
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

field_problem read_attempts_field(std::string_view json, subscription_fields& out) {
  const std::int64_t count =
      json == "null" ? queue::subscription_options{}.max_attempts : json_natural(json).value_or(0);
  if (count < 1 || count > limits::dead_letter_claims_max)
    return field_must_be("max_attempts", "an integer from 1 to " + std::to_string(limits::dead_letter_claims_max));
  out.max_attempts = static_cast<std::uint16_t>(count);
  return std::nullopt;
}

field_problem read_ttl_field(std::string_view json, subscription_fields& out) {
  const std::int64_t seconds = json == "null" ? 0 : json_natural(json).value_or(-1);
  if (seconds < 0 || seconds > limits::ttl_s_max)
    return field_must_be("ttl", "an integer from 0 to " + std::to_string(limits::ttl_s_max));
  out.ttl = std::chrono::seconds{seconds};
  return std::nullopt;
}

field_problem read_subscription_field(std::string_view name, std::string_view json, subscription_fields& out) {
  if (name == "url") return read_text_field(name, json, out.url);
  if (name == "queue") return read_queue_field(name, json, out.queue);
  if (name == "dead_letter") return read_queue_field(name, json, out.dead_letter);
  if (name == "headers") return read_headers_field(json, out);
  if (name == "max_attempts") return read_attempts_field(json, out);
  if (name == "ttl") return read_ttl_field(json, out);
  if (name == "secret") return read_text_field(name, json, out.secret);
  if (name != "paused") return unknown_subscription_field(name);
  if (json != "true" && json != "false" && json != "null") return field_must_be(name, "true or false");
  out.paused = json == "true";
  return std::nullopt;
}

/// Appends the comma and name of a field that is not the first.
std::string& next_field(std::string& out, std::string_view name) {
  return out.append(", \"").append(name).append("\": ");
}

void append_target_fields(std::string& out, const queue::subscription_options& options) {
  json_string_or_null(next_field(out, "url"), options.url);
  json_string_or_null(next_field(out, "queue"), options.queue);
  next_field(out, "headers") += '{';
  for (const auto& [name, value] : options.headers) {
    json_string(out.append(out.ends_with('{') ? "" : ", "), name);
    json_string(out.append(": "), value);
  }
  out += '}';
  json_string_or_null(next_field(out, "dead_letter"), options.dead_letter);
  next_field(out, "max_attempts") += options.url.empty() ? "null" : std::to_string(options.max_attempts);
  json_string(next_field(out, "format"), options.format == queue::delivery_format::zaqar ? "zaqar" : "raw");
}

void append_last_attempt(std::string& out, queue::delivery_attempt attempt) {
  // The text may quote a certificate, or be cut within a character.
  const auto is_not_ascii = [](char c) { return static_cast<unsigned char>(c) > 0x7F; };
  if (!utf8_is_valid(attempt.error)) std::ranges::replace_if(attempt.error, is_not_ascii, '?');
  json_time(out.append("{\"time\": "), attempt.at);
  next_field(out, "status") += attempt.status == 0 ? "null" : std::to_string(attempt.status);
  json_string_or_null(next_field(out, "error"), attempt.error);
  out += '}';
}

} // namespace

void subscription_fields::apply_to(burrow::queue::subscription_options& options) const {
  if (url) options.url = *url;
  if (queue) options.queue = *queue;
  if (dead_letter) options.dead_letter = *dead_letter;
  if (headers) options.headers = *headers;
  if (max_attempts) options.max_attempts = *max_attempts;
}

problem invalid_subscription_field(std::string_view field, std::string detail) {
  problem out{problem_type::invalid_parameter, std::move(detail), ", \"parameter\": "};
  json_string(out.members, field);
  return out;
}

std::variant<subscription_fields, problem> read_subscription_fields(std::string_view text) {
  const problem not_an_object{problem_type::invalid_json, "The body must be a JSON object.", {}};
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

void append_subscription(std::string& out, const queue::subscription_view& view, instant now, std::string_view secret) {
  const auto& record = view.record;
  json_string(out.append("{\"id\": "), record.id);
  json_string(next_field(out, "source"), view.source.queue);
  append_target_fields(out, record.options);
  next_field(out, "paused") += view.paused ? "true" : "false";
  json_time(next_field(out, "created"), record.created);
  json_time(next_field(out, "expires"), record.expires);
  json_string(next_field(out, "delivery_queue"), queue::delivery_queue_name(view.source.queue, record.id));
  append_number(next_field(out, "backlog").append("{\"visible\": "), view.visible);
  append_number(next_field(out, "delayed"), view.delayed);
  append_number(next_field(out, "claimed"), view.claimed);
  next_field(out.append("}"), "last_attempt");
  if (record.last_attempt)
    append_last_attempt(out, *record.last_attempt);
  else
    out += "null";
  const bool previous_signs = !record.previous_secret.empty() && record.previous_secret_expires > now;
  json_time(next_field(out, "previous_secret_expires"), previous_signs ? record.previous_secret_expires : no_instant);
  if (!secret.empty()) json_string(next_field(out, "secret"), secret);
  out += '}';
}

} // namespace burrow
