// Copies a text in which some bytes are replaced, as when it is escaped or unescaped. Such bytes are either rare, or as
// frequent as the quotes in JSON. So it searches for the first, and then finds all of a block with one comparison.
#pragma once

#include "actors/text/json_plain.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace burrow {

/// The most that a replacement may write for each byte that it reads, and the most that it may read.
inline constexpr std::size_t replacement_growth_max = 6, replaced_bytes_max = 12;

namespace rewriting {

inline constexpr std::size_t block_bytes = 64;
/// A copy of constant size is the fastest, so runs are copied in whole pieces, and the excess is overwritten.
inline constexpr std::size_t piece_bytes = 32;
/// What rewrite_block() may read and write.
inline constexpr std::size_t block_input_bytes = block_bytes + replaced_bytes_max + piece_bytes;
inline constexpr std::size_t block_output_bytes = (replacement_growth_max * block_bytes) + piece_bytes;
static_assert(block_bytes == 2 * piece_bytes);

inline void copy_run(const char* from, const char* end, char*& to) {
  std::memcpy(to, from, piece_bytes);
  if (end > from + piece_bytes) std::memcpy(to + piece_bytes, from + piece_bytes, piece_bytes);
  to += end - from;
}

template <class Predicate>
[[nodiscard]] std::uint64_t matches_in_block(const char* block, Predicate matches) {
  const auto part = [&](unsigned offset) { return bits_of(matches(load_sixteen(block + offset))) << offset; };
  return part(0) | part(16) | part(32) | part(48);
}

/// Returns the number of bytes that it has read. That is more than `size` if a replacement extends beyond the block.
template <class Replace>
[[nodiscard]] std::size_t rewrite_block(const char* block, std::size_t size, std::uint64_t found, char*& to,
                                        Replace replace) {
  const char* from = block;
  for (; found != 0; found &= found - 1) {
    const char* const match = block + std::countr_zero(found);
    if (match < from) continue; // part of the previous replacement
    copy_run(from, match, to);
    from = match;
    replace(from, to);
  }
  const char* const end = std::max(from, block + size);
  copy_run(from, end, to);
  return static_cast<std::size_t>(end - block);
}

/// Stops at a block without a match, or when its buffer is full. Returns the rest of the text.
template <class Predicate, class Replace>
[[nodiscard]] std::string_view rewrite_blocks(std::string& out, std::string_view text, Predicate matches,
                                              Replace replace) {
  std::array<char, 4096> buffer;
  std::array<char, block_input_bytes> padded;
  char* to = buffer.data();
  while (!text.empty() && to <= buffer.data() + buffer.size() - block_output_bytes) {
    const char* block = text.data();
    if (text.size() < padded.size()) {
      padded.fill(0);
      std::memcpy(padded.data(), text.data(), text.size());
      block = padded.data();
    }
    const std::size_t size = std::min(text.size(), block_bytes);
    const std::uint64_t found = matches_in_block(block, matches) & (~std::uint64_t{0} >> (block_bytes - size));
    if (found == 0) break;
    text.remove_prefix(std::min(rewrite_block(block, size, found, to, replace), text.size()));
  }
  out.append(buffer.data(), static_cast<std::size_t>(to - buffer.data()));
  return text;
}

} // namespace rewriting

/// Appends `text`, and calls `replace(from, to)` at each byte that `matches`, as for find_byte(). It must advance both
/// pointers past what it has read and written, and must read at least that byte. Beyond the text it reads zeros.
template <class Predicate, class Replace>
void append_rewritten(std::string& out, std::string_view text, Predicate matches, Replace replace) {
  while (!text.empty()) {
    const auto run = static_cast<std::size_t>(find_byte(text.data(), text.data() + text.size(), matches) - text.data());
    out.append(text.data(), run);
    if (run == text.size()) return;
    text = rewriting::rewrite_blocks(out, text.substr(run), matches, replace);
  }
}

} // namespace burrow
