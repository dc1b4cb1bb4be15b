// Limits on the shape of a JSON text, checked in one linear pass before anything is built from it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>

namespace burrow {

/// Copying, comparing and printing a document recurse once per level. No document of Burrow's is nearly this deep.
inline constexpr std::size_t json_levels_max = 32;

struct json_limits {
  std::size_t bytes = std::numeric_limits<std::size_t>::max();
  std::size_t values = std::numeric_limits<std::size_t>::max(); ///< array elements and fields, at all levels
  std::size_t fields = std::numeric_limits<std::size_t>::max(); ///< of one object
  std::size_t levels = json_levels_max;
};

enum class json_excess : std::uint8_t { none, too_deep, too_large };

/// The first limit that `text` exceeds. Reads at most `most.bytes` bytes and does not check the syntax.
[[nodiscard]] json_excess find_json_excess(std::string_view text, const json_limits& most);

} // namespace burrow
