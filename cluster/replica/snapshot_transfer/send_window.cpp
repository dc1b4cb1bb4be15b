#include "cluster/replica/snapshot_transfer/send_window.hpp"

#include "cluster/replica/replica_limits.hpp"

#include <algorithm>

namespace burrow {

std::size_t payload_bytes(const pull_chunk& chunk) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : chunk.items) bytes += key.size() + value.size();
  return bytes;
}

void send_window::requested(const pull_request& request) {
  const auto last = std::ranges::find(sent_, request.from, &sent_chunk::end);
  if (request.where == request_.where && last != sent_.end()) {
    for (auto chunk = sent_.begin(); chunk <= last; ++chunk) acknowledged_bytes_ += chunk->bytes;
    sent_.erase(sent_.begin(), last + 1);
    if (sent_.empty() && phase_ == phase::stopped) phase_ = phase::ready;
  } else {
    if (request.where == family::queue && request.from.empty()) acknowledged_bytes_ = 0;
    sent_.clear();
    phase_ = phase::ready;
  }
  request_ = request;
}

std::optional<pull_request> send_window::begin_read() {
  std::size_t in_flight = 0;
  for (const auto& chunk : sent_) in_flight += chunk.bytes;
  const auto window = std::min<std::size_t>(request_.window_bytes, limits::install_window_bytes);
  if (phase_ != phase::ready || (!sent_.empty() && in_flight >= window)) return std::nullopt;
  phase_ = phase::reading;
  return pull_request{request_.session, request_.where, next_key()};
}

bool send_window::finish_read(const pull_chunk& chunk) {
  if (phase_ != phase::reading || chunk.where != request_.where || chunk.from != next_key()) return false;
  const auto bytes = payload_bytes(chunk);
  // The transport would drop a very large chunk behind others, so it is read again when they have arrived.
  const bool must_wait = !sent_.empty() && bytes > limits::install_window_bytes / 3;
  phase_ = must_wait || chunk.complete ? phase::stopped : phase::ready;
  if (must_wait) return false;
  sent_.push_back({(chunk.items.empty() ? chunk.from : chunk.items.back().first) + '\0', bytes});
  return true;
}

} // namespace burrow
