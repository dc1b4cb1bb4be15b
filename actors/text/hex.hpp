// Hexadecimal digits in lower case.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace burrow {

/// The last `digits` digits of a number.
inline void append_hex(std::string& out, std::uint64_t value, int digits) {
  for (int shift = 4 * (digits - 1); shift >= 0; shift -= 4) out += "0123456789abcdef"[value >> shift & 15];
}

inline void append_hex(std::string& out, std::span<const unsigned char> bytes) {
  out.reserve(out.size() + 2 * bytes.size());
  for (const auto byte : bytes) append_hex(out, byte, 2);
}

} // namespace burrow
