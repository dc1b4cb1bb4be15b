#include "cluster/replica/body_read_queue.hpp"

#include "cluster/replica/replica_limits.hpp"

#include <algorithm>

namespace burrow {

void body_read_queue::add(duration now, body_read what) {
  if (waiting_.size() >= limits::body_reads_waiting_max)
    return effects_.push_back(bodies_effect{what.from, errc::busy});
  log_index needs;
  for (const auto& ref : what.refs) needs = std::max(needs, ref.index);
  waiting_.push_back({std::move(what), needs, now + wait_max});
}

std::vector<body_read> body_read_queue::take_ready(log_index persisted) {
  const auto is_ready = [&](const waiting_read& read) { return read.needs <= persisted; };
  std::vector<body_read> out;
  for (auto& read : waiting_)
    if (is_ready(read)) out.push_back(std::move(read.what));
  std::erase_if(waiting_, is_ready);
  return out;
}

void body_read_queue::expire(duration now) {
  auto end = waiting_.begin();
  for (; end != waiting_.end() && end->expires <= now; ++end)
    effects_.push_back(bodies_effect{end->what.from, errc::unavailable});
  waiting_.erase(waiting_.begin(), end);
}

std::optional<duration> body_read_queue::wake() const {
  return waiting_.empty() ? std::nullopt : std::optional(waiting_.front().expires);
}

} // namespace burrow
