// The bytes that a connection has received and not yet parsed.
#pragma once

#include "cluster/base/limits.hpp"

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace burrow {

class input_buffer {
 public:
  static constexpr std::size_t bytes_min = 4 * limits::kib, bytes_max = 64 * limits::kib;

  [[nodiscard]] std::string_view unread() const { return {bytes_.data() + from_, to_ - from_}; }
  [[nodiscard]] bool is_full() const { return to_ - from_ == bytes_max; }
  void consume(std::size_t bytes) { from_ += bytes; }
  void clear() { from_ = to_ = 0; }

  /// Returns the space for the next read, which is empty only if is_full(). `large`: a body is expected.
  [[nodiscard]] std::span<char> make_room(bool large);
  /// Adds so many bytes of that space to unread().
  void commit(std::size_t bytes) { to_ += bytes; }
  /// Whether a read has overwritten the zero that the caller put at the start of that space.
  [[nodiscard]] bool has_uncommitted_bytes() const { return to_ < bytes_.size() && bytes_[to_] != '\0'; }
  /// Frees the memory that a large request needed. Nothing may be unread.
  void shrink();

 private:
  std::vector<char> bytes_;
  std::size_t from_ = 0, to_ = 0;
};

} // namespace burrow
