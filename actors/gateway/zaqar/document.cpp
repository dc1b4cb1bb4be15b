#include "actors/gateway/zaqar/document.hpp"

#include "actors/text/json_members.hpp"
#include "actors/text/json_syntax.hpp"

#include <algorithm>
#include <charconv>

namespace burrow::zaqar {
namespace {

/// Zaqar refuses these anywhere in a request, also in message bodies. `json` is valid.
bool has_oversized_integer(std::string_view json) {
  constexpr std::size_t always_fits = 18; // digits
  for (std::size_t at = 0; at < json.size();) {
    const char c = json[at];
    if (c == '"') {
      json_scan scan{json.substr(at)};
      if (!scan.string()) return false;
      at = static_cast<std::size_t>(scan.at() - json.data());
    } else if (c == '-' || (c >= '0' && c <= '9')) {
      const auto number = json.substr(at, json.find_first_not_of("0123456789+-.eE", at) - at);
      if (number.size() > always_fits && number.find_first_of(".eE") == number.npos && !as_integer(number)) return true;
      at += number.size();
    } else {
      ++at;
    }
  }
  return false;
}

template <class Value>
checked<Value> checked_body(std::string_view body, std::optional<Value> value, std::string_view expected) {
  if (body.empty()) return invalid_body("The request needs a JSON body.");
  if (!value && json_is_valid(body)) return invalid_body("The request body must be " + std::string{expected} + '.');
  if (!value || !utf8_is_valid(body))
    return invalid_body(with_syntax_error("The request body could not be parsed.", body));
  if (has_oversized_integer(body)) return invalid_body("An integer in the request body does not fit into 64 bits.");
  return std::move(*value);
}

} // namespace

std::string_view json_fields::operator[](std::string_view name) const {
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const auto& field) { return field.first == name; });
  return found == all.rend() ? std::string_view{} : found->second;
}

std::optional<json_fields> as_object(std::string_view json) {
  json_fields out;
  json_scan scan{json};
  const bool whole = json_object(scan, [&](std::string_view name, std::string_view value) {
    out.all.emplace_back(name, value);
    return true;
  });
  if (!whole || !scan.done()) return std::nullopt;
  return out;
}

std::optional<std::vector<std::string_view>> as_array(std::string_view json) {
  std::vector<std::string_view> out;
  json_scan scan{json};
  if (!scan.take('[')) return std::nullopt;
  while (!scan.take(']')) {
    if (!out.empty() && !scan.take(',')) return std::nullopt;
    const char* const begin = scan.at();
    if (!scan.value()) return std::nullopt;
    out.emplace_back(begin, static_cast<std::size_t>(scan.at() - begin));
  }
  if (!scan.done()) return std::nullopt;
  return out;
}

std::optional<std::int64_t> as_integer(std::string_view json) {
  std::int64_t value = 0;
  const char* const end = json.data() + json.size();
  const auto [stop, failure] = std::from_chars(json.data(), end, value);
  return failure == std::errc{} && stop == end ? std::optional{value} : std::nullopt;
}

std::optional<std::string> as_string(std::string_view json) {
  return json.starts_with('"') ? std::optional{json_unquoted(json)} : std::nullopt;
}

checked<json_fields> read_object(std::string_view body) {
  body = without_bom(body);
  return checked_body(body, as_object(body), "a JSON object");
}

checked<std::vector<std::string_view>> read_array(std::string_view body) {
  body = without_bom(body);
  return checked_body(body, as_array(body), "a JSON array");
}

checked<std::int64_t> read_integer(std::string_view name, std::string_view json, integer_range range) {
  const auto value = as_integer(json);
  if (value && *value >= range.low && *value <= range.high) return *value;
  return invalid_request(std::string{name} + " must be an integer from " + std::to_string(range.low) + " to " +
                         std::to_string(range.high) + '.');
}

std::vector<std::string_view> split_list(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    auto part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    while (part.starts_with(' ')) part.remove_prefix(1);
    while (part.ends_with(' ')) part.remove_suffix(1);
    if (!part.empty()) out.push_back(part);
  }
  return out;
}

} // namespace burrow::zaqar
