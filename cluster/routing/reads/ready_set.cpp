#include "cluster/routing/reads/ready_set.hpp"

#include <algorithm>

namespace burrow::partitioning {
namespace {

/// When a backlog ends, at most this many long polls per partition are sent in vain.
constexpr std::size_t take_window_max = 256;

} // namespace

void ready_set::assign(const std::vector<shard_id>& shards, std::uint64_t seed) {
  std::vector<entry> entries;
  for (const shard_id shard : shards) {
    const std::size_t at = index_of(shard);
    entries.push_back(at < entries_.size() ? entries_[at] : entry{.shard = shard});
  }
  entries_ = std::move(entries);
  turn_ = seed % std::max<std::size_t>(entries_.size(), 1);
}

std::optional<shard_id> ready_set::pick(const std::function<bool(shard_id)>& accepts) {
  std::optional<std::size_t> best;
  for (std::size_t step = 0; step < entries_.size(); ++step) {
    const std::size_t at = (turn_ + step) % entries_.size();
    if ((!best || entries_[at].in_flight < entries_[*best].in_flight) && accepts(entries_[at].shard)) best = at;
  }
  if (!best) return std::nullopt;
  turn_ = *best + 1;
  return entries_[*best].shard;
}

bool ready_set::is_ready(shard_id shard) const {
  const std::size_t at = index_of(shard);
  return at < entries_.size() && entries_[at].window > 0;
}

bool ready_set::has_room(shard_id shard) const {
  const std::size_t at = index_of(shard);
  return at < entries_.size() && entries_[at].in_flight < entries_[at].window;
}

void ready_set::take_sent(shard_id shard) {
  if (const std::size_t at = index_of(shard); at < entries_.size()) ++entries_[at].in_flight;
}

void ready_set::take_returned(shard_id shard) {
  if (const std::size_t at = index_of(shard); at < entries_.size() && entries_[at].in_flight > 0)
    --entries_[at].in_flight;
}

void ready_set::mark_ready(shard_id shard) {
  if (const std::size_t at = index_of(shard); at < entries_.size())
    entries_[at].window = std::min(entries_[at].window + 1, take_window_max);
}

void ready_set::mark_empty(shard_id shard) {
  if (const std::size_t at = index_of(shard); at < entries_.size()) entries_[at].window = 0;
}

std::size_t ready_set::index_of(shard_id shard) const {
  return static_cast<std::size_t>(std::ranges::find(entries_, shard, &entry::shard) - entries_.begin());
}

} // namespace burrow::partitioning
