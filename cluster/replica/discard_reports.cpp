#include "cluster/replica/discard_reports.hpp"

namespace burrow {

std::optional<queue::messages_discarded> discard_log::add(duration now, const queue::discard_change& change) {
  if (change.added.empty()) return std::nullopt;
  if (!window_end_) window_end_ = now + window;
  if (const auto found = unreported_.find(change.queue); found != unreported_.end()) {
    found->second += change.added;
    return std::nullopt;
  }
  if (unreported_.size() >= (change.added.unexpected.count > 0 ? named_queues_max : named_queues_max / 2)) {
    of_other_queues_ += change.added;
    return std::nullopt;
  }
  unreported_.try_emplace(change.queue);
  return queue::messages_discarded{change.queue, change.added};
}

std::vector<queue::messages_discarded> discard_log::end_window() {
  std::vector<queue::messages_discarded> lines;
  for (const auto& [queue, counts] : unreported_)
    if (!counts.empty()) lines.push_back({queue, counts});
  if (!of_other_queues_.empty()) lines.push_back({{}, of_other_queues_});
  *this = {};
  return lines;
}

} // namespace burrow
