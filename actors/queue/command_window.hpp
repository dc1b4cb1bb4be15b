// How many commands a queue actor may have with its replica; further ones line up in the actor. The commands of a full
// window move through the replica, the log writer and the HTTP threads as one convoy, so only a wide window lets these
// work at the same time. Large commands gain nothing from it, and would fill the replica's room for waiting commands
// (replica_limits.hpp), which refuses instead of waiting. Pure.
#pragma once

#include "cluster/base/limits.hpp"

#include <cstddef>

namespace burrow {

class command_window {
 public:
  static constexpr std::size_t narrow_commands = 256; ///< of any size
  static constexpr std::size_t wide_commands = 1024, wide_bytes = 2 * limits::mib;

  [[nodiscard]] bool has_room() const {
    return commands_ < narrow_commands || (commands_ < wide_commands && bytes_ < wide_bytes);
  }
  void add(std::size_t bytes) {
    ++commands_;
    bytes_ += bytes;
  }
  void remove(std::size_t bytes) {
    --commands_;
    bytes_ -= bytes;
  }
  void clear() { commands_ = bytes_ = 0; }

 private:
  std::size_t commands_ = 0, bytes_ = 0;
};

} // namespace burrow
