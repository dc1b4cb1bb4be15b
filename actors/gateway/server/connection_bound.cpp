#include "actors/gateway/server/connection_bound.hpp"

#include <dirent.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

/// Always left free, an eighth of all but at least so many: for tables that a compaction writes until the next count.
constexpr std::size_t spare_min = 64;
/// Whatever the store has open, somebody must be able to look.
constexpr std::size_t connections_min = 8;
constexpr std::size_t overflow_connections_max = 256;

std::size_t files_open() {
  DIR* const all = ::opendir("/proc/self/fd");
  if (all == nullptr) return 0;
  std::size_t count = 0;
  while (::readdir(all) != nullptr) ++count;
  ::closedir(all);
  return count - std::min<std::size_t>(count, 3); // ".", "..", and the one that reads them
}

} // namespace

connection_bound::connection_bound(std::size_t connections_max, std::function<std::size_t()> unopened_files)
    : connections_max_(connections_max)
    , unopened_files_(std::move(unopened_files))
    , most_(connections_max) {
  measure(0);
}

void connection_bound::measure(std::size_t connections) {
  rlimit files{};
  const auto open = files_open();
  if (open == 0 || ::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  const std::size_t all = files.rlim_cur, others = open - std::min(open, connections);
  const std::size_t spare = std::max(spare_min, all / 8),
                    kept = others + spare + (unopened_files_ ? unopened_files_() : 0);
  overflow_max_ = std::min(spare / 4, overflow_connections_max);
  most_ = std::min(connections_max_, std::max(connections_min, all - std::min(all, kept)));
}

} // namespace burrow
