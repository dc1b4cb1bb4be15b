// The seeds of a long randomized test.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <vector>

namespace burrow::test {

/// `count` seeds from `first` on. BURROW_SEED=N selects that seed alone, to replay a failure. BURROW_SEED_PERCENT
/// scales the count: 10 for the edit loop and the sanitizers, 34 for the quick check, over 100 for a long search.
inline std::vector<std::uint64_t> seeds(std::uint64_t count, std::uint64_t first = 1) {
  if (const char* one = std::getenv("BURROW_SEED")) return {std::strtoull(one, nullptr, 10)};
  if (const char* percent = std::getenv("BURROW_SEED_PERCENT"))
    count = std::max<std::uint64_t>(1, count * std::strtoull(percent, nullptr, 10) / 100);
  std::vector<std::uint64_t> out(count);
  std::iota(out.begin(), out.end(), first);
  return out;
}

} // namespace burrow::test
