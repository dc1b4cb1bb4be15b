// The chunks of a snapshot that are in flight (go-back-N). A chunk is named by the key at which it starts. A request
// for a later chunk acknowledges those before it. Any other request means a loss, and sending restarts there.
#pragma once

#include "cluster/codec/peer.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// The bytes of its keys and values.
[[nodiscard]] std::size_t payload_bytes(const pull_chunk& chunk);

class send_window {
 public:
  void requested(const pull_request& request);
  /// The chunk to read now, if there is room for one. Only one is read at a time, since it determines the next key.
  [[nodiscard]] std::optional<pull_request> begin_read();
  /// Returns whether to send the chunk.
  [[nodiscard]] bool finish_read(const pull_chunk& chunk);
  [[nodiscard]] std::uint64_t acknowledged_bytes() const { return acknowledged_bytes_; }

 private:
  struct sent_chunk {
    std::string end; ///< where the next one starts
    std::size_t bytes = 0;
  };
  enum class phase : std::uint8_t { ready, reading, stopped };

  [[nodiscard]] const std::string& next_key() const { return sent_.empty() ? request_.from : sent_.back().end; }

  pull_request request_;         ///< the latest
  std::vector<sent_chunk> sent_; ///< consecutive, from `request_.from` on
  phase phase_ = phase::stopped;
  std::uint64_t acknowledged_bytes_ = 0;
};

} // namespace burrow
