#include "cluster/replica/message_writes.hpp"

#include "cluster/queue/records/records.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Longer than a long poll can wait.
constexpr duration history_kept_for = std::chrono::minutes{3};
/// A search that has missed this many writes would save little by them.
constexpr std::size_t queue_writes_max = 4096;
/// The queues of a shard share this number, but each keeps a few.
constexpr std::size_t shard_writes_max = 32 * queue_writes_max, queue_writes_min = 16;

template <class Pairs>
std::uint64_t meta_bits_of(const Pairs& meta) {
  constexpr unsigned bits_per_pair = 4, position_bits = 6;
  std::uint64_t bits = 0;
  for (const auto& [name, value] : meta) {
    std::uint64_t hash = hash_of(name, value).low;
    for (unsigned n = 0; n < bits_per_pair; ++n, hash >>= position_bits) bits |= std::uint64_t{1} << (hash % 64);
  }
  return bits;
}

} // namespace

void message_writes::follow(const queue::search_mark& mark, bool match_hidden, duration now) {
  const auto [found, is_new] = queues_.try_emplace(mark.queue_number);
  history& queue = found->second;
  if (is_new || (match_hidden && !queue.has_hidden)) {
    queue.after = mark.index;
    queue.has_hidden = match_hidden;
    queue.writes.clear();
  }
  queue.last_search = now;
}

void message_writes::note(log_index index, const queue::delta& changes, duration now) {
  if (queues_.empty()) return;
  if (now >= next_cleanup_) {
    std::erase_if(queues_, [now](const auto& queue) { return now - queue.second.last_search > history_kept_for; });
    next_cleanup_ = now + history_kept_for;
  }
  for (const auto& change : changes.changes) note_change(index, change);
}

void message_writes::note_change(log_index index, const queue::delta::change& change) {
  if (!change.value || queue::key::series_of(change.key).empty()) return;
  const auto found = queues_.find(queue::key::last_number(change.key.substr(0, queue::key::kind_bytes - 1)));
  if (found == queues_.end()) return;
  history& queue = found->second;
  const place at{queue::key::last_number(change.key)};
  if (queue::key::is_message(change.key)) {
    const auto stored = queue::decode_message(at, *change.value);
    BURROW_ASSERT(stored);
    if (stored->item.hidden_until != no_instant && !queue.has_hidden) return;
    queue.writes.push_back({index, at, meta_bits_of(stored->item.attributes.meta)});
  } else if (change.value->empty()) {
    // A ready key, with which a message gets to the front of its group although its record does not change.
    queue.writes.push_back({index, at, ~std::uint64_t{0}});
  }
  const std::size_t kept = std::clamp(shard_writes_max / queues_.size(), queue_writes_min, queue_writes_max);
  for (; queue.writes.size() > kept; queue.writes.pop_front()) queue.after = queue.writes.front().index;
}

std::optional<std::vector<place>> message_writes::since_last_search(const queue::list_messages& search) const {
  const auto found = search.searched ? queues_.find(search.searched->queue_number) : queues_.end();
  if (found == queues_.end()) return std::nullopt;
  const history& queue = found->second;
  const log_index searched_at = search.searched->index;
  if (searched_at < queue.after || (search.match_hidden && !queue.has_hidden)) return std::nullopt;
  const std::uint64_t wanted = meta_bits_of(search.match_meta);
  std::vector<place> places;
  for (auto one = queue.writes.rbegin(); one != queue.writes.rend() && one->index > searched_at; ++one)
    if ((one->meta_bits & wanted) == wanted) places.push_back(one->at);
  std::ranges::sort(places);
  places.erase(std::unique(places.begin(), places.end()), places.end());
  return places;
}

} // namespace burrow
