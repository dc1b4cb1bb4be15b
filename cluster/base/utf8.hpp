// Cutting UTF-8 between its characters. The queue machine stores what this returns, so its results must never change.
#pragma once

#include <cstddef>
#include <string_view>

namespace burrow {

[[nodiscard]] constexpr bool continues_character(char byte) {
  return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U;
}

/// The longest prefix of at most `bytes_max` that does not end inside a character.
[[nodiscard]] constexpr std::string_view utf8_prefix(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && continues_character(text[bytes_max])) --bytes_max;
  return text.substr(0, bytes_max);
}

} // namespace burrow
