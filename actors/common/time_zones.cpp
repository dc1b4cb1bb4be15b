#include "actors/common/time_zones.hpp"

#include "cluster/base/nearest.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <mutex>
#include <vector>

namespace burrow {
namespace {

using zone_names = std::vector<std::string>;

/// Sorted. Other files there, such as `localtime`, `posix` and the tables, start with a small letter.
zone_names list_zone_files() {
  namespace fs = std::filesystem;
  constexpr std::size_t files_max = 10'000;
  const char* const configured = std::getenv("TZDIR"); // NOLINT(concurrency-mt-unsafe): nothing sets it
  const fs::path root = configured != nullptr && *configured != '\0' ? configured : "/usr/share/zoneinfo";
  zone_names names{"UTC"};
  std::error_code failure, ignored;
  for (fs::recursive_directory_iterator at(root, failure), end; !failure && at != end && names.size() < files_max;
       at.increment(failure)) {
    auto name = at->path().lexically_relative(root).string();
    if (name.front() < 'A' || name.front() > 'Z' || name == "Factory")
      at.disable_recursion_pending();
    else if (at->is_regular_file(ignored))
      names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  return names;
}

/// Lists the directory again if it lacked `wanted`, so that installing tzdata needs no restart.
std::shared_ptr<const zone_names> known_zones(const std::string& wanted) {
  using steady = std::chrono::steady_clock;
  constexpr std::chrono::seconds listing_interval{5};
  static std::mutex guard;
  static std::shared_ptr<const zone_names> names;
  static steady::time_point listed_at;
  const std::lock_guard lock(guard);
  if (!names || (!std::ranges::binary_search(*names, wanted) && steady::now() - listed_at > listing_interval)) {
    names = std::make_shared<const zone_names>(list_zone_files());
    listed_at = steady::now();
  }
  return names;
}

std::string folded_zone_name(std::string name) {
  for (char& c : name) c = c == ' ' ? '_' : c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return name;
}

} // namespace

std::optional<cctz::time_zone> find_time_zone(const std::string& name) {
  cctz::time_zone zone = cctz::utc_time_zone();
  if (name == "UTC") return zone;
  if (std::ranges::binary_search(*known_zones(name), name) && cctz::load_time_zone(name, &zone)) return zone;
  return std::nullopt;
}

std::optional<std::string> similar_time_zone(const std::string& name) {
  const auto names = known_zones(name);
  const std::string suffix = '/' + folded_zone_name(name);
  for (const auto& candidate : *names)
    if (candidate != name && ('/' + folded_zone_name(candidate)).ends_with(suffix)) return candidate;
  return nearest(name, *names);
}

} // namespace burrow
