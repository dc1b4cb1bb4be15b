#include "actors/gateway/access/keystone/access_rules.hpp"

#include "actors/gateway/api/names.hpp"

#include <algorithm>

namespace burrow::keystone {
namespace {

/// Far above what ordinary rules need, and about a millisecond.
constexpr std::size_t match_steps_max = 200'000;

/// The lengths of the prefixes of the path that the pattern has matched so far, ascending.
using match_ends = std::vector<std::size_t>;

match_ends after_wildcard(const match_ends& ends, std::string_view path, bool crosses_segments) {
  match_ends out;
  for (auto end : ends) {
    if (!out.empty() && end < out.back()) continue; // an earlier end has covered this part
    if (crosses_segments && out.empty()) out.push_back(end);
    while (end < path.size() && (crosses_segments || path[end] != '/')) out.push_back(++end);
  }
  return out;
}

bool matches_path(std::string_view pattern, std::string_view path, std::size_t& steps) {
  match_ends ends{0};
  while (!pattern.empty() && !ends.empty()) {
    if ((steps += ends.size()) > match_steps_max) return false;
    const char next = pattern.front();
    const auto tag_end = next == '{' ? pattern.find('}') : std::string_view::npos;
    const bool is_recursive = pattern.starts_with("**");
    if (next == '*' || tag_end != std::string_view::npos) {
      ends = after_wildcard(ends, path, is_recursive);
      steps += ends.size();
    } else {
      std::erase_if(ends, [&](std::size_t end) { return end == path.size() || path[end] != next; });
      for (auto& end : ends) ++end;
    }
    pattern.remove_prefix(is_recursive ? 2 : tag_end != std::string_view::npos ? tag_end + 1 : 1);
  }
  return !ends.empty() && ends.back() == path.size();
}

} // namespace

bool allows(const std::vector<access_rule>& rules, std::string_view method, std::string_view path) {
  // keystonemiddleware normalizes escapes. An escaped slash stays inside its segment here, as it does in our routes.
  auto decoded = percent_decoded(path);
  if (decoded && (*decoded == path || std::ranges::count(*decoded, '/') != std::ranges::count(path, '/')))
    decoded.reset();
  std::size_t steps = 0;
  return std::ranges::any_of(rules, [&](const access_rule& rule) {
    return rule.method == method &&
           (matches_path(rule.path, path, steps) || (decoded && matches_path(rule.path, *decoded, steps)));
  });
}

} // namespace burrow::keystone
