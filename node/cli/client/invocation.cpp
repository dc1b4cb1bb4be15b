#include "node/cli/client/invocation.hpp"

#include "actors/gateway/api/setting_advice.hpp"
#include "node/base/text.hpp"

#include <algorithm>

namespace burrow {

named_queue named_queue::split(const std::string& text) {
  const auto slash = text.find('/');
  return {text.substr(0, slash), slash == std::string::npos ? "" : text.substr(slash + 1)};
}

std::string named_queue::path() const { return fmt::format("/v1.0/{}/{}", url_segment(account), url_segment(name)); }

std::string named_queue::shown() const { return one_line(account + '/' + name, 512); }

std::string cli_context::option(std::string_view name, std::string_view otherwise) const {
  for (auto it = options.rbegin(); it != options.rend(); ++it)
    if (it->first == name) return it->second;
  return std::string(otherwise);
}

bool cli_context::has(std::string_view name) const {
  return std::any_of(options.begin(), options.end(), [&](const auto& o) { return o.first == name; });
}

std::uint64_t cli_context::number(std::string_view name, std::uint64_t otherwise, std::uint64_t low, std::uint64_t high,
                                  std::string_view unit) const {
  if (!has(name)) return otherwise;
  const auto text = option(name);
  const auto value = parse_count(text);
  if (value && *value >= low && *value <= high) return *value;
  throw cli_failure(exit_usage, "--{} must be {} to {}{}{}, not \"{}\"", name, low, high, unit.empty() ? "" : " ", unit,
                    one_line(text, 40));
}

std::uint64_t cli_context::seconds(std::string_view name, std::uint64_t otherwise, std::uint64_t low,
                                   std::uint64_t high) const {
  const auto value = parse_seconds(option(name));
  if (value && *value >= low && *value <= high) return *value;
  return number(name, otherwise, low, high, "seconds" + days_remark(high));
}

} // namespace burrow
