#include "cluster/routing/topics/topic_cache.hpp"

namespace burrow::publishing {

topic_ptr topic_cache::use(const queue_ref& name) {
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->topic;
}

void topic_cache::keep(const queue_ref& name, topic_ptr topic) {
  constexpr std::size_t entry_overhead = 384;
  forget(name);
  const std::size_t size = entry_overhead + 2 * (name.tenant.size() + name.queue.size()) +
                           topic->audience.subscriptions.size() * sizeof(message_id) +
                           (topic->filters ? topic->filters->bytes() : 0);
  while (!entries_.empty() && bytes_ + size > bytes_max_) forget(entries_.back().name);
  entries_.push_front({name, std::move(topic), size});
  by_name_.emplace(name, entries_.begin());
  bytes_ += size;
}

void topic_cache::forget(const queue_ref& name) {
  const auto node = by_name_.extract(name);
  if (node.empty()) return;
  bytes_ -= node.mapped()->bytes;
  entries_.erase(node.mapped());
}

} // namespace burrow::publishing
