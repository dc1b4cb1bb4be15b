#include "cluster/replica/state/overlay.hpp"

#include "cluster/queue/records/ending_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t change_overhead_bytes = 128;

std::size_t size_of(const queue::delta& d) {
  std::size_t total = change_overhead_bytes;
  for (const auto& c : d.changes) total += change_overhead_bytes + c.key.size() + (c.value ? c.value->size() : 0);
  return total + d.bodies_erased.size() * sizeof(queue::body_ref);
}

} // namespace

void overlay::add(const codec::applied_record& state, queue::delta changes) {
  const auto size = size_of(changes);
  deltas_.push_back({state, std::move(changes), size, {}, {}});
  ++last_;
  bytes_ += size;
  unsent_bytes_ += size;
  auto& d = deltas_.back();
  d.slot_of.reserve(d.changes.changes.size());
  auto near = slots_.begin();
  for (auto& c : d.changes.changes) near = std::next(d.slot_of.emplace_back(put(c, near)));
}

void overlay::keep(std::string_view key, const store::lookup& stored) const {
  remember(key, stored.found ? recent_values::value{stored.value} : std::nullopt);
}

void overlay::remember(std::string_view key, recent_values::value value) const {
  if (!queue::key::is_asked_for(key)) return;
  if (value || queue::key::is_of_most_entries(key))
    recent_.put(key, value);
  else
    recent_.forget(key);
}

overlay::slots::iterator overlay::put(queue::delta::change& change, slots::iterator near) {
  gaps_.follow(change);
  scans_.follow(change);
  const auto at = slots_.try_emplace(near, std::move(change.key));
  const bool is_stored = at->second.number > sent_ ? at->second.is_stored : change.old_hash.has_value();
  at->second = {&change, last_, is_stored};
  return at;
}

std::uint64_t overlay::write_to(write_batch& batch, const target& where, const std::set<body_key>& pinned) {
  auto end = sent_;
  for (; end < last_; ++end) {
    const auto& bodies = numbered(end + 1).changes.bodies_erased;
    const auto is_pinned = [&](const queue::body_ref& b) { return pinned.count({b.index, b.n}) > 0; };
    if (!pinned.empty() && std::any_of(bodies.begin(), bodies.end(), is_pinned)) break;
  }
  if (end == sent_) return 0;
  batch.operations.reserve(batch.operations.size() + unsent_bytes_ / change_overhead_bytes);
  for (auto number = sent_ + 1; number <= end; ++number) {
    const auto& d = numbered(number);
    for (std::size_t i = 0; i < d.slot_of.size(); ++i) {
      const auto& c = d.changes.changes[i];
      // Overwritten within this batch: the later value stands for both. Later than the batch: it cannot.
      auto& [relative, latest] = *d.slot_of[i];
      if (latest.number != number && latest.number <= end) continue;
      if (latest.number > end)
        latest.is_stored = true;
      else if (!c.value && !latest.is_stored)
        continue; // it came and went meanwhile
      auto key = keys::queue(where.shard, where.generation, relative);
      if (c.value) batch.put(family::queue, std::move(key), *c.value);
      else
        batch.erase(family::queue, std::move(key), queue::key::indexed_ending_bytes(relative));
    }
    for (const auto& b : d.changes.bodies_erased) {
      batch.erase(family::body, keys::body(where.shard, where.generation, b.index, b.n), b.size);
    }
    unsent_bytes_ -= d.bytes;
  }
  batch.put(family::queue, keys::queue(where.shard, where.generation, keys::applied_relative),
            codec::encode_applied(where.shard, numbered(end).state));
  sent_ = end;
  return end;
}

void overlay::written(std::uint64_t number, load_id last_load) {
  BURROW_ASSERT(number <= sent_);
  for (; written_ < number; ++written_) {
    auto& d = numbered(written_ + 1);
    d.written_before = last_load;
    for (const auto& b : d.changes.bodies_erased) erased_.emplace_back(b.index, b.n);
    if (written_ + 1 == number) written_state_ = d.state;
  }
}

void overlay::retire(std::optional<load_id> oldest_load) {
  while (first_ <= written_ && (!oldest_load || *oldest_load > deltas_.front().written_before)) {
    auto& d = deltas_.front();
    for (std::size_t i = 0; i < d.slot_of.size(); ++i) {
      if (d.slot_of[i]->second.number != first_) continue;
      auto& c = d.changes.changes[i];
      c.key = std::move(slots_.extract(d.slot_of[i]).key());
      // A record that this delta made is mostly read by scans, which do not look into the cache.
      const bool is_new = !c.old_hash && !queue::key::is_of_most_entries(c.key);
      if (!queue::key::is_asked_for(c.key)) continue;
      if (is_new)
        recent_.forget(c.key);
      else
        remember(c.key, c.value);
    }
    bytes_ -= deltas_.front().bytes;
    deltas_.pop_front();
    ++first_;
  }
}

} // namespace burrow
