// Hexadecimal digits in lower case.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace burrow {

/// The last `digits` digits of a number.
inline void append_hex(std::string& out, std::uint64_t value, int digits) {
  const auto begin = out.size();
  out.append(static_cast<std::size_t>(digits), '0');
  char* const first = out.data() + begin;
  for (int i = digits - 1; i >= 0; --i, value >>= 4) first[i] = "0123456789abcdef"[value & 15];
}

inline void append_hex(std::string& out, std::span<const unsigned char> bytes) {
  const auto begin = out.size();
  out.append(2 * bytes.size(), '0');
  char* next = out.data() + begin;
  for (const auto byte : bytes) {
    *next++ = "0123456789abcdef"[byte >> 4];
    *next++ = "0123456789abcdef"[byte & 15];
  }
}

} // namespace burrow
