// Patterns of queue names: `orders`, or `orders*` for all names with that prefix.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// An empty list matches every name.
[[nodiscard]] inline bool matches_patterns(const std::vector<std::string>& patterns, std::string_view name) {
  return patterns.empty() || std::ranges::any_of(patterns, [&](std::string_view pattern) {
           return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
         });
}

} // namespace burrow
