#include "actors/gateway/server/connection/input_buffer.hpp"

#include <algorithm>
#include <cstring>

namespace burrow {

std::span<char> input_buffer::make_room(bool large) {
  if (from_ > 0) {
    std::memmove(bytes_.data(), bytes_.data() + from_, to_ - from_);
    to_ -= from_;
    from_ = 0;
  }
  // A body is read in large pieces; reads that follow a small buffer's spare room cost ten times as much.
  const std::size_t wanted = large ? bytes_max : to_ == bytes_.size() ? bytes_.size() * 2 : 0;
  bytes_.resize(std::min(std::max({bytes_.size(), wanted, bytes_min}), bytes_max));
  return std::span<char>(bytes_).subspan(to_);
}

void input_buffer::shrink() {
  if (bytes_.size() <= bytes_min) return;
  bytes_ = std::vector<char>(bytes_min);
  clear();
}

} // namespace burrow
