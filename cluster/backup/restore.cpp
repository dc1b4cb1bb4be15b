#include "cluster/backup/restore.hpp"

#include "cluster/backup/restore_journal.hpp"
#include "cluster/replica/recovery/offline.hpp"
#include "cluster/replica/recovery/pause_schedules.hpp"
#include "cluster/replica/recovery/pause_subscriptions.hpp"
#include "cluster/replica/recovery/reidentify.hpp"
#include "cluster/replica/recovery/repair.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

/// Writes the records of a replica whose log was truncated at the backup's index.
result<void> write_replica(store& into, const shard_copy& copy, const new_identity& identity) {
  const auto& applied = copy.applied;
  codec::replica_record record;
  record.replica = identity.replica;
  record.config.voters = {{identity.replica, identity.node}};
  record.hard.term = applied.term;
  record.life = copy.life;
  record.log_first = {applied.index.value + 1};
  record.snapshot = {applied.index, applied.term, record.config, applied.machine_version, applied.state_hash};
  write_batch batch;
  batch.put(family::queue, keys::queue(copy.shard, record.generation, keys::applied_relative),
            codec::encode_applied(copy.shard, applied));
  batch.put(family::raft_state, keys::raft_state(copy.shard), codec::encode_replica(copy.shard, record));
  return into.write(batch);
}

result<void> rebuild_shard(store& data, const shard_copy& copy, const new_identity& identity, damage_report& damage) {
  const auto repaired = repair_shard(data, identity);
  if (!repaired) return repaired.error();
  // Only the manifest knows of the messages whose queue was lost together with them.
  const auto absent = copy.messages - std::min(copy.messages, repaired->state.messages);
  damage.lost_messages += std::max(repaired->state.lost_messages, absent);
  damage.lost.insert(damage.lost.end(), repaired->state.lost.begin(), repaired->state.lost.end());
  return {};
}

result<void> forget_old_cluster(store& data, node_id self) {
  offline_replica metadata(data, {0}, self);
  if (auto started = metadata.start(); !started) return started;
  for (const auto prefix : {std::string_view("placement/"), registry_prefix, journal_prefix}) {
    const auto found = metadata.ask({{}, queue::registry_get{std::string(prefix)}});
    if (!found) return found.error();
    for (const auto& [key, value] : std::get<queue::registry_answer>(*found).items)
      if (const auto erased = metadata.run({{}, {}, queue::registry_put{key, {}}}); !erased) return erased.error();
  }
  const auto last = metadata.finish();
  return last ? result<void>{} : last.error();
}

} // namespace

result<void> restore_store(target& from, const manifest& backup, store& into, node_id self, random& replica_ids,
                           const read_observer& observer, damage_report* damage) {
  const auto everything = [](std::string_view, std::string_view) { return true; };
  log_index newest;
  for (const auto& copy : backup.shards) {
    const new_identity identity{copy.shard, self, {replica_ids.next() | 1U}};
    if (auto loaded = load_shard(from, backup, copy, into, everything, observer, damage); !loaded) return loaded;
    if (auto written = write_replica(into, copy, identity); !written) return written;
    const bool has_loss = damage != nullptr && damage->shards.contains(copy.shard);
    auto renewed = has_loss ? rebuild_shard(into, copy, identity, *damage) : reidentify_replica(into, identity);
    if (!renewed) return renewed;
    if (auto paused = pause_subscriptions(into, copy.shard, self); !paused) return paused;
    if (auto paused = pause_schedules(into, copy.shard, self); !paused) return paused;
    newest = std::max(newest, copy.applied.index);
  }
  // As after a recovery, an empty shard starts above every index and life that the lost one can have had.
  const auto life = static_cast<std::uint64_t>(backup.created.ms / 1000);
  for (const auto shard : backup.missing) {
    const new_identity identity{shard, self, {replica_ids.next() | 1U}, true, term{1}, life};
    if (auto begun = begin_replica(into, identity, {newest.value + renewal_gap}); !begun) return begun;
  }
  return backup.find({0}) != nullptr ? forget_old_cluster(into, self) : result<void>{};
}

} // namespace burrow::backup
