#include "cluster/replica/recovery/restart_ttls.hpp"

#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/ttl_restart.hpp"
#include "cluster/replica/recovery/offline_view.hpp"
#include "cluster/replica/recovery/reidentify.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Adds the changes to the batch, and updates the state's hash.
void add_changes(const queue::outcome& page, const std::string& prefix, hash128& state_hash, write_batch& batch) {
  for (const auto& change : page.changes.changes) {
    if (change.old_hash) state_hash = state_hash - *change.old_hash;
    if (change.value) {
      state_hash = state_hash + hash_of(change.key, *change.value);
      batch.put(family::queue, prefix + change.key, *change.value);
    } else {
      batch.erase(family::queue, prefix + change.key);
    }
  }
  state_hash = page.state_hash.value_or(state_hash);
}

} // namespace

result<void> restart_ttls(store& data, shard_id shard, instant now) {
  const auto stored_record = data.get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  if (!stored_record) return stored_record.error();
  if (!stored_record->found) return {};
  auto record = codec::decode_replica(shard, stored_record->value);
  if (!record) return record.error();
  const auto applied_key = keys::queue(shard, record->generation, keys::applied_relative);
  const auto stored_applied = data.get(family::queue, applied_key, read_tier::disk);
  if (!stored_applied) return stored_applied.error();
  auto applied = codec::decode_applied(shard, stored_applied->value);
  if (!applied) return applied.error();
  BURROW_ASSERT(applied->index.value >= renewal_gap);

  const auto prefix = keys::prefix(shard, record->generation);
  offline_view state(data, prefix, false);
  // No entry has an index within the gap. A repair uses some in the middle of it.
  const log_index unused{applied->index.value - renewal_gap / 4};
  queue::ttl_restart restart({shard, unused, applied->time}, std::max(now - applied->offsets.wall, applied->time),
                             state);
  while (!restart.is_done()) {
    const auto page = restart.next_page();
    if (const auto& failure = state.failed()) return *failure;
    if (page.changes.changes.empty()) continue;
    write_batch batch;
    add_changes(page, prefix, applied->state_hash, batch);
    batch.put(family::queue, applied_key, codec::encode_applied(shard, *applied));
    if (record->snapshot.index == applied->index) {
      record->snapshot.state_hash = applied->state_hash;
      batch.put(family::raft_state, keys::raft_state(shard), codec::encode_replica(shard, *record));
    }
    if (auto written = data.write(batch); !written) return written;
  }
  return data.sync();
}

} // namespace burrow
