#include "node/cli/transfer/message_lines.hpp"

#include "actors/gateway/text/base64.hpp"
#include "actors/gateway/text/json_document.hpp"
#include "cluster/base/limits.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace burrow {
namespace {

using line_json = nlohmann::ordered_json;

bool has_value(const line_json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && !found->is_null();
}

std::string text_or_json(const line_json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7F; });
}

http_client::fields raw_headers(const line_json& message) {
  http_client::fields out;
  const auto* const default_type = !message.contains("body")        ? "application/octet-stream"
                                   : message.at("body").is_string() ? "text/plain; charset=utf-8"
                                                                    : "application/json";
  out.emplace_back("Content-Type",
                   has_value(message, "content_type") ? text_or_json(message.at("content_type")) : default_type);
  if (has_value(message, "group")) out.emplace_back("Burrow-Group", text_or_json(message.at("group")));
  for (const auto* const name : {"traceparent", "tracestate"})
    if (has_value(message, name)) out.emplace_back(name, text_or_json(message.at(name)));
  if (!has_value(message, "meta")) return out;
  for (const auto& pair : message.at("meta").items())
    out.emplace_back("Burrow-Meta-" + pair.key(), text_or_json(pair.value()));
  return out;
}

/// Checks the types, ranges and Base64 of a line's fields. Returns an empty string if they are valid.
std::string field_mistake(const line_json& message) {
  for (const auto* const name : {"id", "content_type", "group", "body_base64", "dialect_data"})
    if (has_value(message, name) && !message.at(name).is_string()) return fmt::format("{} must be a string", name);
  for (const auto* const name : {"body_base64", "dialect_data"})
    if (has_value(message, name) && !base64_decoded(message.at(name).get_ref<const std::string&>()))
      return fmt::format("{} must be padded Base64", name);
  constexpr std::array<std::pair<const char*, std::uint64_t>, 3> ranges = {
      {{"ttl", limits::ttl_s_max}, {"hide", limits::hide_s_max}, {"priority", limits::priorities_max - 1}}};
  for (const auto& [name, most] : ranges)
    if (has_value(message, name) &&
        (!message.at(name).is_number_unsigned() || message.at(name).get<std::uint64_t>() > most))
      return fmt::format("{} must be a whole number from 0 to {}", name, most);
  if (has_value(message, "persistent") && !message.at("persistent").is_boolean())
    return "persistent must be true or false";
  if (!has_value(message, "meta")) return {};
  const auto& meta = message.at("meta");
  const bool has_strings =
      meta.is_object() && std::all_of(meta.begin(), meta.end(), [](const line_json& one) { return one.is_string(); });
  return has_strings ? "" : "meta must be an object of strings";
}

} // namespace

std::string message_line(line_json message) {
  line_json out{{"id", message.at("id")}};
  out[message.contains("body_encoding") ? "body_base64" : "body"] = std::move(message.at("body"));
  out["content_type"] = message.at("content_type");
  out["ttl"] = message.at("ttl");
  // A delay is kept. A claim is not, because its worker cannot finish the copy.
  out["hide"] = message.at("claims") == 0 ? message.at("hide") : line_json(0);
  if (message.at("priority") != 0) out["priority"] = message.at("priority");
  if (has_value(message, "trace")) out.update(message.at("trace"));
  // An import ignores the fields from `created` on.
  for (const auto* const name :
       {"group", "persistent", "meta", "dialect_data", "created", "claims", "sender", "dead_letter", "cursor"})
    if (message.contains(name) && !message.at(name).empty()) out[name] = std::move(message.at(name));
  return out.dump();
}

std::string message_line_mistake(std::string_view line) {
  // The parser stops at a NUL byte, and skips a byte-order mark; the node would accept neither inside a batch.
  const bool is_plain = line.starts_with('{') && line.ends_with('}') && line.find('\0') == std::string_view::npos;
  const auto message = is_plain ? parse_json(line) : line_json();
  if (!message.is_object()) return "expected one JSON object in UTF-8";
  if (message.contains("body") == message.contains("body_base64")) return "expected either body or body_base64";
  if (message.contains("body_encoding")) return "expected body_base64 in place of body_encoding";
  return field_mistake(message);
}

std::string batch_entry_of(std::string_view line, const std::string& producer, std::uint64_t sequence) {
  line.remove_suffix(1);
  return fmt::format(R"({},"producer":"{}","sequence":{}}})", line, producer, sequence);
}

result<raw_insert> raw_insert_of(std::string_view line, const std::string& producer, std::uint64_t sequence) {
  const auto message = parse_json(line);
  if (has_value(message, "dialect_data"))
    return error{errc::invalid_parameter, "a message with dialect_data must be smaller than 8 MiB"};
  auto body = message.contains("body") ? std::optional{text_or_json(message.at("body"))}
                                       : base64_decoded(text_or_json(message.at("body_base64")));
  if (!body) return error{errc::invalid_parameter, "body_base64 must be padded Base64"};
  const bool is_named = has_value(message, "id");
  raw_insert out{is_named ? "PUT" : "POST", is_named ? "/" + url_segment(text_or_json(message.at("id"))) : "/~raw",
                 std::move(*body), raw_headers(message)};
  char separator = '?';
  for (const auto* const name : {"ttl", "hide", "priority", "persistent"})
    if (has_value(message, name))
      out.target += fmt::format("{}{}={}", std::exchange(separator, '&'), name, url_segment(message.at(name).dump()));
  for (const auto& [name, value] : out.fields)
    if (has_control_character(name + value) || name.find(':') != std::string::npos)
      return error{errc::invalid_parameter, "an attribute contains a character that is not allowed"};
  out.fields.emplace_back("Burrow-Producer", producer);
  out.fields.emplace_back("Burrow-Sequence", std::to_string(sequence));
  return out;
}

} // namespace burrow
