#include "cluster/routing/inserts/free_choice.hpp"

#include <algorithm>

namespace burrow::partitioning {

shard_id free_choice::choose(const queue_context& queue, const std::vector<shard_id>& tried) {
  enum class rating : std::uint8_t { local, remote, overloaded, troubled, tried_before };
  const auto rate = [&](shard_id shard) {
    if (std::ranges::find(tried, shard) != tried.end()) return rating::tried_before;
    const load& known = loads_[shard];
    const auto leader = queue.leader_of(shard);
    if (leader.node.value == 0 || queue.now() < known.avoided_until) return rating::troubled;
    if (known.in_flight >= in_flight_max) return rating::overloaded;
    return leader.zone == queue.options().zone ? rating::local : rating::remote;
  };
  std::vector<shard_id> best;
  auto best_rating = rating::tried_before;
  for (const shard_id shard : queue.layout().shards) {
    const auto own = rate(shard);
    if (own < best_rating) best.clear();
    best_rating = std::min(best_rating, own);
    if (own == best_rating) best.push_back(shard);
  }
  const shard_id chosen = best[turn_++ % best.size()];
  ++(queue.is_local(chosen) ? counters_.free_local : counters_.free_remote);
  return chosen;
}

void free_choice::avoid(shard_id shard, errc why, instant now) {
  // A refusal is cheap to provoke again, but finding out that a shard is still down delays an insert by seconds.
  loads_[shard].avoided_until = now + (why == errc::busy ? duration{1'000} : duration{10'000});
}

} // namespace burrow::partitioning
