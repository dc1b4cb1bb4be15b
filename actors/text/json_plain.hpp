// Finds the bytes that a JSON string cannot hold as they are: a quote, a backslash, those below 0x20.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace burrow {

/// The first of them, or `end`.
[[nodiscard]] inline const char* skip_json_plain(const char* at, const char* end) {
  using sixteen [[gnu::vector_size(16)]] = unsigned char;
  for (; end - at >= 16; at += 16) {
    sixteen bytes;
    std::memcpy(&bytes, at, sizeof bytes);
    const auto found = std::bit_cast<std::array<std::uint64_t, 2>>((bytes < 0x20) | (bytes == '"') | (bytes == '\\'));
    if ((found[0] | found[1]) != 0) break;
  }
  while (at != end && static_cast<unsigned char>(*at) >= 0x20 && *at != '"' && *at != '\\') ++at;
  return at;
}

} // namespace burrow
