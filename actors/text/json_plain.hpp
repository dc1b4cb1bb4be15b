// Finds the bytes that a JSON string cannot hold as they are: a quote, a backslash, those below 0x20.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace burrow {

using sixteen_bytes [[gnu::vector_size(16)]] = unsigned char;

/// The first byte that `matches`, or `end`. The predicate is called with vectors of bytes, and with single ones.
template <class Predicate>
[[nodiscard]] const char* find_byte(const char* at, const char* end, Predicate matches) {
  for (; end - at >= 16; at += 16) {
    sixteen_bytes bytes;
    std::memcpy(&bytes, at, sizeof bytes);
    const auto found = std::bit_cast<std::array<std::uint64_t, 2>>(matches(bytes));
    if ((found[0] | found[1]) == 0) continue;
    if constexpr (std::endian::native == std::endian::little)
      return at + (found[0] != 0 ? std::countr_zero(found[0]) : 64 + std::countr_zero(found[1])) / 8;
    break;
  }
  while (at != end && !matches(static_cast<unsigned char>(*at))) ++at;
  return at;
}

/// The first of them, or `end`.
[[nodiscard]] inline const char* skip_json_plain(const char* at, const char* end) {
  return find_byte(at, end, [](auto bytes) { return (bytes < 0x20) | (bytes == '"') | (bytes == '\\'); });
}

/// The first byte below 0x20, or `end`.
[[nodiscard]] inline const char* find_control_byte(const char* at, const char* end) {
  return find_byte(at, end, [](auto bytes) { return bytes < 0x20; });
}

} // namespace burrow
