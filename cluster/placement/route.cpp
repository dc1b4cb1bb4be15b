#include "cluster/placement/route.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/bytes.hpp"

#include <algorithm>

namespace burrow::placement {
namespace {

// The bytes hashed are part of the disk format: each text with its length before it, the shard big endian behind.
std::uint64_t score(std::string_view tenant, std::string_view queue, shard_id shard) {
  std::string bytes;
  bytes.reserve(tenant.size() + queue.size() + 8);
  byte_writer out(bytes);
  out.sized(tenant);
  if (!queue.empty()) out.sized(queue);
  out.u16(shard.value);
  return hash_of(bytes).low;
}

shard_id best_of(const std::vector<shard_id>& shards, const queue_ref& queue) {
  shard_id best;
  std::uint64_t highest = 0;
  for (const auto shard : shards) {
    const auto points = score(queue.tenant, queue.queue, shard);
    if (best.value == 0 || points > highest || (points == highest && shard < best)) {
      best = shard;
      highest = points;
    }
  }
  return best;
}

} // namespace

std::vector<shard_id> shards_of(std::string_view tenant, const routing& how) {
  BURROW_ASSERT(how.shards > 0 && how.shards < 0xFFFF && how.per_tenant > 0);
  std::vector<std::pair<std::uint64_t, shard_id>> scored;
  scored.reserve(how.shards);
  for (std::uint16_t n = 1; n <= how.shards; ++n) scored.emplace_back(score(tenant, {}, {n}), shard_id{n});
  const std::size_t count = how.tenant_shards();
  // Equal hashes are settled by the number, so that the choice never depends on the order of a sort.
  std::partial_sort(scored.begin(), scored.begin() + static_cast<std::ptrdiff_t>(count), scored.end(),
                    [](const auto& a, const auto& b) {
                      return a.first != b.first ? a.first > b.first : a.second < b.second;
                    });
  std::vector<shard_id> out;
  for (std::size_t i = 0; i < count; ++i) out.push_back(scored[i].second);
  return out;
}

std::vector<shard_id> other_shards(std::string_view tenant, const routing& how) {
  auto own = shards_of(tenant, how);
  std::ranges::sort(own);
  std::vector<shard_id> others;
  for (unsigned number = 1; number <= how.shards; ++number) {
    const shard_id shard{static_cast<std::uint16_t>(number)};
    if (!std::ranges::binary_search(own, shard)) others.push_back(shard);
  }
  return others;
}

shard_id shard_of(const queue_ref& queue, const routing& how) { return best_of(shards_of(queue.tenant, how), queue); }

message_id colocated_id(const queue_ref& beside, std::string_view prefix, message_id start, const routing& how) {
  const auto shards = shards_of(beside.tenant, how);
  const shard_id wanted = best_of(shards, beside);
  // Each try succeeds with a probability of 1 / shards.size(), so all of them fail with one of e^-100.
  for (std::size_t tries = 0; tries < 100 * shards.size(); ++tries, ++start.low)
    if (best_of(shards, {beside.tenant, std::string(prefix) + start.text26()}) == wanted) return start;
  BURROW_ASSERT(false);
  return start;
}

} // namespace burrow::placement
