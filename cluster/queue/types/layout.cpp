#include "cluster/queue/types/layout.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <bit>

namespace burrow::queue {

std::optional<std::size_t> layout::index_of(shard_id shard) const {
  const auto at = std::ranges::find(shards, shard);
  if (at == shards.end()) return std::nullopt;
  return static_cast<std::size_t>(at - shards.begin());
}

bool is_valid(const layout& x) {
  if (x.shards.empty()) return x == layout{};
  if (x.shards.size() > limits::partitions_max || x.revision == 0 || x.revision == any_revision) return false;
  for (std::size_t n = 0; n < x.shards.size(); ++n)
    if (x.index_of(x.shards[n]) != n) return false;
  if (x.is_tombstone()) return x == layout{.shards = x.shards, .revision = x.revision};
  if (static_cast<std::size_t>(std::bit_width(x.spreads)) > x.shards.size()) return false;
  return x.keyed >= 1 && x.keyed <= x.shards.size() && x.retention_fallback >= duration{0} &&
         x.retention_fallback <= std::chrono::seconds(limits::ttl_s_max);
}

std::size_t partition_of(std::string_view key, std::size_t keyed) { return partition_of_hash(hash_of(key).low, keyed); }

std::size_t partition_of_hash(std::uint64_t hash, std::size_t keyed) {
  BURROW_ASSERT(keyed > 0);
  return static_cast<std::size_t>(hash % keyed);
}

} // namespace burrow::queue
