#include "cluster/replica/log/stored_applied.hpp"

#include "cluster/storage/keys.hpp"

namespace burrow {

codec::applied_record stored_applied(const store& data, shard_id shard) {
  const auto record = data.get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  const auto decoded = record ? codec::decode_replica(shard, record->value) : record.error();
  if (!decoded) return {};
  const auto stored =
      data.get(family::queue, keys::queue(shard, decoded->generation, keys::applied_relative), read_tier::disk);
  const auto applied = stored ? codec::decode_applied(shard, stored->value) : stored.error();
  return applied ? *applied : codec::applied_record{};
}

} // namespace burrow
