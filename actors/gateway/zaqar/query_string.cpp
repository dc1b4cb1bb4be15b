#include "actors/gateway/zaqar/query_string.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/zaqar/document.hpp"

#include <algorithm>

namespace burrow::zaqar {

query_string::query_string(std::string_view raw) {
  for (const auto part : split_list(raw, '&')) {
    const auto equals = part.find('=');
    if (equals == part.npos || equals + 1 == part.size()) continue;
    auto name = percent_decoded(part.substr(0, equals), true), value = percent_decoded(part.substr(equals + 1), true);
    if (name && value)
      pairs_.emplace_back(std::move(*name), std::move(*value));
    else
      fail(invalid_parameter("The query string has an invalid percent escape."));
  }
}

void query_string::fail(refusal why) {
  if (!failure_) failure_ = std::move(why);
}

std::string_view query_string::text(std::string_view name) const {
  const auto found = std::find_if(pairs_.rbegin(), pairs_.rend(), [&](const auto& one) { return one.first == name; });
  return found == pairs_.rend() ? std::string_view{} : std::string_view{found->second};
}

bool query_string::flag(std::string_view name) {
  const auto value = text(name);
  for (const std::string_view word : {"true", "True", "t", "yes", "y", "1", "on"})
    if (value == word) return true;
  for (const std::string_view word : {"", "false", "False", "f", "no", "n", "0", "off"})
    if (value == word) return false;
  fail(invalid_parameter(std::string{name} + " must be true or false."));
  return false;
}

std::uint32_t query_string::count(std::string_view name) {
  const auto value = text(name);
  if (value.empty()) return page_items_default;
  auto number = read_integer(name, value, {1, page_items_max});
  if (const auto* const valid = std::get_if<std::int64_t>(&number)) return static_cast<std::uint32_t>(*valid);
  auto& why = std::get<refusal>(number);
  fail(as_integer(value) ? std::move(why) : invalid_parameter(std::move(why.description)));
  return page_items_default;
}

std::vector<std::string> query_string::list(std::string_view name) {
  std::vector<std::string> out;
  for (const auto& [key, value] : pairs_) {
    if (key != name) continue;
    for (const auto part : split_list(value)) out.emplace_back(part);
  }
  if (out.size() <= page_items_max) return out;
  fail(invalid_request(std::string{name} + " can have at most " + std::to_string(page_items_max) + " values."));
  return {};
}

void query_string::set(std::string_view name, std::string value) {
  std::erase_if(pairs_, [&](const auto& one) { return one.first == name; });
  pairs_.emplace_back(name, std::move(value));
}

std::string query_string::link(std::string path, std::string_view marker) const {
  path += '?';
  for (const auto& [name, value] : pairs_) {
    if (name == "marker") continue;
    percent_append(path, name);
    path += '=';
    percent_append(path, value);
    path += '&';
  }
  path += "marker=";
  percent_append(path, marker);
  return path;
}

} // namespace burrow::zaqar
