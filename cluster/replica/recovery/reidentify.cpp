#include "cluster/replica/recovery/reidentify.hpp"

#include "cluster/replica/recovery/offline.hpp"
#include "cluster/replica/log/stored.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow {
namespace {

result<void> write_synced(store& data, const write_batch& batch) {
  if (auto done = data.write(batch); !done) return done;
  return data.sync();
}

/// Entries that speak of a configuration name members that are no longer any.
result<void> forget_configurations(const store& data, shard_id shard, write_batch& batch) {
  scan_request request;
  request.from = keys::raft_state(shard); // the beginning of raft_log's keys, too
  request.to = keys::after_prefix(request.from);
  request.items_max = 256;
  request.bytes_max = std::size_t{8} << 20;
  for (bool complete = false; !complete;) {
    const auto page = data.scan(family::raft_log, request, read_tier::disk);
    if (!page) return page.error();
    for (const auto& [key, value] : page->items) {
      const auto place = keys::parse_raft_log(key);
      auto entry = place ? codec::decode_entry(shard, place->second, value) : result<raft::entry>(errc::corrupt);
      if (!entry) return entry.error();
      if (entry->kind != raft::entry_kind::configuration) continue;
      entry->kind = raft::entry_kind::empty;
      entry->config = nullptr;
      batch.put(family::raft_log, key, codec::encode_entry(shard, *entry));
    }
    complete = page->complete || page->items.empty();
    if (!page->items.empty()) request.from = page->items.back().first + '\0';
  }
  return {};
}

result<codec::replica_record> read_record(const store& data, shard_id shard) {
  const auto found = data.get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  if (!found) return found.error();
  if (!found->found) return error{errc::corrupt, "the replica's record is missing"};
  return codec::decode_replica(shard, found->value);
}

/// The log ends where the state is, and begins again far behind.
result<void> leave_a_gap(store& data, shard_id shard, log_index last) {
  auto record = read_record(data, shard);
  if (!record) return record.error();
  const auto key = keys::queue(shard, record->generation, keys::applied_relative);
  const auto found = data.get(family::queue, key, read_tier::disk);
  if (!found) return found.error();
  // Without a record nothing but empty entries was ever applied.
  auto applied = found->found ? codec::decode_applied(shard, found->value) : result(codec::applied_record{});
  if (!applied) return applied.error();

  write_batch batch;
  batch.erase_range(family::raft_log, keys::raft_state(shard), keys::after_prefix(keys::raft_state(shard)));
  applied->index.value = last.value + renewal_gap;
  applied->term = record->hard.term;
  record->log_first = {applied->index.value + 1};
  record->snapshot = {applied->index, applied->term, record->config, applied->machine_version, applied->state_hash};
  batch.put(family::queue, key, codec::encode_applied(shard, *applied));
  batch.put(family::raft_state, keys::raft_state(shard), codec::encode_replica(shard, *record));
  return write_synced(data, batch);
}

/// The replica under its new id, in a later term and life, with these members.
result<void> write_record(store& data, const new_identity& what, codec::replica_record record,
                          const raft::configuration& config) {
  write_batch batch;
  auto forgotten = forget_configurations(data, what.shard, batch);
  record.replica = what.replica;
  record.config = config;
  record.snapshot.config = config;
  record.configs.clear();
  record.hard = {std::max(burrow::term{record.hard.term.value + 1}, what.term), {}};
  record.life = std::max(record.life + 1, what.life);
  batch.put(family::raft_state, keys::raft_state(what.shard), codec::encode_replica(what.shard, record));
  if (auto done = write_synced(data, batch); !done) return done;
  return forgotten;
}

raft::configuration alone(const new_identity& what) {
  raft::configuration out;
  out.voters = {{what.replica, what.node}};
  return out;
}

} // namespace

result<void> reidentify_replica(store& data, const new_identity& what) {
  const auto found = data.get(family::raft_state, keys::raft_state(what.shard), read_tier::disk);
  if (!found) return found.error();
  if (!found->found) { // fresh, unless something of it is there
    replica_options options;
    options.shard = what.shard;
    options.self = what.node;
    const auto stored = load_replica(data, options);
    return stored ? result<void>{} : stored.error();
  }
  auto record = codec::decode_replica(what.shard, found->value);
  if (!record) return record.error();
  auto written = write_record(data, what, std::move(*record), alone(what));
  if (!written || !what.apply) return written;
  offline_replica shard(data, what.shard, what.node);
  if (auto started = shard.start(); !started) return started;
  const auto last = shard.finish();
  return last ? leave_a_gap(data, what.shard, *last) : result<void>(last.error());
}

result<void> detach_replica(store& data, const new_identity& what) {
  auto record = read_record(data, what.shard);
  return record ? write_record(data, what, std::move(*record), {}) : record.error();
}

result<void> begin_replica(store& data, const new_identity& what, log_index after) {
  codec::replica_record record;
  record.replica = what.replica;
  record.config = alone(what);
  record.hard.term = what.term;
  record.life = what.life;
  record.log_first = {after.value + 1};
  codec::applied_record applied;
  applied.index = after;
  applied.term = what.term;
  record.snapshot = {after, what.term, record.config, applied.machine_version, applied.state_hash};
  write_batch batch;
  const auto shard = keys::raft_state(what.shard);
  for (const auto f : {family::raft_log, family::body, family::queue})
    batch.erase_range(f, shard, keys::after_prefix(shard));
  batch.put(family::queue, keys::queue(what.shard, record.generation, keys::applied_relative),
            codec::encode_applied(what.shard, applied));
  batch.put(family::raft_state, shard, codec::encode_replica(what.shard, record));
  return write_synced(data, batch);
}

} // namespace burrow
