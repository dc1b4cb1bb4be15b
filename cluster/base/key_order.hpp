// The order of keys in maps: that of std::string, without a call of memcmp. Keys are short, and maps on the way of a
// message compare some hundred of them for it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <endian.h>
#include <string_view>

namespace burrow {

struct key_order {
  using is_transparent = void;

  [[nodiscard]] bool operator()(std::string_view a, std::string_view b) const {
    const std::size_t common = std::min(a.size(), b.size());
    if (common < 8) return a < b;
    for (std::size_t at = 0;; at = std::min(at + 8, common - 8)) { // the last word overlaps the one before
      std::uint64_t x = 0, y = 0;
      std::memcpy(&x, a.data() + at, sizeof x);
      std::memcpy(&y, b.data() + at, sizeof y);
      if (x != y) return be64toh(x) < be64toh(y);
      if (at + 8 == common) return a.size() < b.size();
    }
  }
};

} // namespace burrow
