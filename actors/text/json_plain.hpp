// Finds the bytes that a JSON string cannot hold as they are: a quote, a backslash, those below 0x20.
#pragma once

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace burrow {

static_assert(std::endian::native == std::endian::little);

using sixteen_bytes [[gnu::vector_size(16)]] = unsigned char;

[[nodiscard]] inline sixteen_bytes load_sixteen(const char* at) {
  sixteen_bytes bytes;
  std::memcpy(&bytes, at, sizeof bytes);
  return bytes;
}

/// One bit for each element of a comparison of vectors, starting with the lowest.
template <class Comparison>
[[nodiscard]] std::uint64_t bits_of(Comparison matches) {
#ifdef __SSE2__
  return static_cast<unsigned>(_mm_movemask_epi8(std::bit_cast<__m128i>(matches)));
#else
  // The product has the top bit of each byte in its highest byte.
  const auto gather = [](std::uint64_t half) { return (half & 0x8080808080808080) * 0x0002040810204081 >> 56; };
  const auto halves = std::bit_cast<std::array<std::uint64_t, 2>>(matches);
  return gather(halves[0]) | gather(halves[1]) << 8;
#endif
}

/// The first byte that `matches`, or `end`. The predicate is called with vectors of bytes, and with single ones.
template <class Predicate>
[[nodiscard]] const char* find_byte(const char* at, const char* end, Predicate matches) {
  for (; end - at >= 16; at += 16)
    if (const auto found = bits_of(matches(load_sixteen(at))); found != 0) return at + std::countr_zero(found);
  while (at != end && !matches(static_cast<unsigned char>(*at))) ++at;
  return at;
}

struct json_short_escape {
  char letter, byte;
};
inline constexpr std::array<json_short_escape, 7> json_short_escapes = {
    {{'"', '"'}, {'\\', '\\'}, {'b', '\b'}, {'f', '\f'}, {'n', '\n'}, {'r', '\r'}, {'t', '\t'}}};

inline constexpr auto needs_json_escape = [](auto bytes) { return (bytes < 0x20) | (bytes == '"') | (bytes == '\\'); };

/// Skips the contents of a string literal up to a quote that is not escaped, a byte below 0x20, an escape other than
/// \" and \n, or `end`. Those two fill a string that holds JSON or lines of text. `at` must not be inside an escape.
[[nodiscard]] inline const char* skip_json_text(const char* at, const char* end) {
  for (;;) {
    at = find_byte(at, end, needs_json_escape);
    if (end - at < 2 || at[0] != '\\' || (at[1] != '"' && at[1] != 'n')) return at;
    // This stops at the first of two backslashes, so each backslash that it passes starts an escape.
    for (at += 2; end - at > 16; at += 16) {
      const auto previous = load_sixteen(at - 1), bytes = load_sixteen(at), next = load_sixteen(at + 1);
      const auto is_closing = (bytes == '"') & (previous != '\\');
      const auto is_other_escape = (bytes == '\\') & (next != '"') & (next != 'n');
      if (const auto stops = bits_of((bytes < 0x20) | is_closing | is_other_escape); stops != 0)
        return at + std::countr_zero(stops);
    }
    if (at[-1] == '\\') ++at;
  }
}

/// The first byte below 0x20, or `end`.
[[nodiscard]] inline const char* find_control_byte(const char* at, const char* end) {
  return find_byte(at, end, [](auto bytes) { return bytes < 0x20; });
}

} // namespace burrow
