#include "cluster/replica/log/stored_log.hpp"

#include "cluster/storage/keys.hpp"

namespace burrow {
namespace {

constexpr std::uint64_t idle_entries = 16;

/// The life that an entry begins; it stands alone in its entry. 0: none.
std::uint64_t life_begun(const raft::entry& e) {
  if (e.kind != raft::entry_kind::command) return 0;
  const auto& what = static_cast<const local_entry*>(e.payload.decoded.get())->command.what.commands.front().what;
  const auto* const begun = std::get_if<queue::begin_life>(&what);
  return begun != nullptr ? begun->life : 0;
}

} // namespace

stored_log::stored_log(replica_context& with, log_writes& writes, std::size_t bytes)
    : in_(with)
    , writes_(writes)
    , first_(with.record.log_first) {
  if (bytes > 0) sizes_.add(first_, bytes);
}

/// Whoever accepts a loss here begins a later life than any that was ever logged, also if by then neither state nor log
/// can be read. So the record has it, with the entry or the state that brings it. One that is truncated does no harm.
bool stored_log::raise_life(std::uint64_t life) {
  const bool later = life > in_.record.life;
  if (later) in_.record.life = life;
  return later;
}

void stored_log::truncate(log_index from) {
  const auto shard = in_.options.shard;
  const auto g = in_.record.generation;
  auto& batch = writes_.batch();
  batch.erase_range(family::raft_log, keys::raft_log(shard, from), keys::after_prefix(keys::raft_state(shard)));
  batch.erase_range(family::body, keys::body(shard, g, from, 0), keys::after_prefix(keys::prefix(shard, g)));
  in_.bodies.truncate(from);
  sizes_.truncate(from);
  in_.history.truncate(from);
}

void stored_log::put_entry(const raft::entry& e) {
  const auto shard = in_.options.shard;
  auto& batch = writes_.batch();
  auto encoded = codec::encode_entry(shard, e);
  sizes_.add(e.index, encoded.size());
  batch.put(family::raft_log, keys::raft_log(shard, e.index), std::move(encoded));
  std::vector<shared_bytes> cached;
  for (std::uint32_t n = 0; n < e.payload.bodies.size(); ++n) {
    const auto& bytes = e.payload.bodies[n].bytes;
    if (!bytes.present()) continue; // gone: the entry that removed it is committed, and follows
    batch.put_shared(family::body, keys::body(shard, in_.record.generation, e.index, n), bytes);
    if (in_.leads) cached.push_back(bytes);
  }
  in_.bodies.add(e.index, std::move(cached));
}

void stored_log::put(const raft::persist_request& p) {
  auto& record = in_.record;
  auto& batch = writes_.batch();
  if (p.truncate_from) truncate(*p.truncate_from);
  bool began_life = false;
  for (const auto& e : p.entries) {
    began_life = raise_life(life_begun(e)) || began_life;
    put_entry(e);
    in_.note_appended(e);
  }
  if (p.hard) record.hard = *p.hard;
  if (p.config) record.config = *p.config;
  note_configs(p);
  if (p.snapshot) record.snapshot = *p.snapshot;
  if (p.log_first) {
    const auto shard = in_.options.shard;
    batch.erase_range(family::raft_log, keys::raft_log(shard, first_), keys::raft_log(shard, *p.log_first));
    record.log_first = first_ = *p.log_first;
    sizes_.cut(first_);
  }
  if (p.hard || p.config || p.snapshot || p.log_first || began_life) put_record();
  // A cut alone may be lost: the entries are there again, and harmless.
  auto& next = writes_.next();
  next.sync = next.sync || p.truncate_from || !p.entries.empty() || p.hard || p.config;
  next.of_core = p.ticket;
}

/// Which configuration was in force at an index must be known after a restart, too.
void stored_log::note_configs(const raft::persist_request& p) {
  auto& all = in_.record.configs;
  if (p.truncate_from) std::erase_if(all, [&](const auto& c) { return c.index >= *p.truncate_from; });
  for (const auto& e : p.entries) {
    if (e.config) all.push_back({e.index, *e.config});
  }
  // The state on disk is at least what was written; of the configurations up to there the last one counts.
  const auto& state = in_.unflushed.written_state();
  const auto done = std::max(state ? state->index : log_index{}, in_.record.snapshot.index);
  while (all.size() > 1 && all[1].index <= done) all.erase(all.begin());
  while (!all.empty() && all.front().index <= in_.record.snapshot.index) all.erase(all.begin());
}

void stored_log::put_record() {
  const auto shard = in_.options.shard;
  writes_.batch().put(family::raft_state, keys::raft_state(shard), codec::encode_replica(shard, in_.record));
}

void stored_log::switch_to(generation into, const raft::snapshot_meta& meta, const codec::applied_record& applied,
                           std::uint64_t life) {
  auto& record = in_.record;
  auto& batch = writes_.batch();
  const auto shard = in_.options.shard;
  batch.erase_range(family::raft_log, keys::raft_log(shard, {}), keys::after_prefix(keys::raft_state(shard)));
  erase_generation(batch, shard, record.generation);
  record.generation = into;
  record.snapshot = meta;
  record.config = meta.config;
  in_.history.truncate({});
  record.configs.clear();
  static_cast<void>(raise_life(life));
  record.log_first = first_ = {meta.index.value + 1};
  batch.put(family::queue, keys::queue(shard, into, keys::applied_relative), codec::encode_applied(shard, applied));
  put_record();
}

// Metadata only: the state is on disk already. Entries below a written delta may go; some are kept for a look back, and
// a leader keeps what a follower that is alive has not got, within a bound.
log_index stored_log::cut_from(bool idle, std::optional<log_index> pinned, bool disk_low) const {
  const auto& state = in_.unflushed.written_state();
  if (!state) return {};
  const auto& bounds = in_.options.bounds;
  // The results of jobs are part of their commands, so the usual number of entries could take gigabytes.
  const bool is_oversized = sizes_.bytes() > 2 * std::max(bounds.log_bytes_max, limits::entry_bytes_max);
  const auto kept = idle || is_oversized ? 0 : bounds.log_entries_kept;
  const auto interval = idle || is_oversized ? idle_entries : bounds.cut_interval;
  const auto next = state->index.value + 1;
  if (next < first_.value + kept + interval) return {};
  auto from = next - kept;
  if (in_.leads && in_.has_peers()) {
    // Cutting these would restart the copy, and on a busy shard every later copy too.
    if (pinned && !disk_low) from = std::min(from, pinned->value + 1);
    if (from < first_.value + interval) return {};
    auto wanted = in_.core.status().at_all.value_or(log_index{}).value + 1;
    if (pinned) wanted = std::min(wanted, pinned->value + 1);
    from = std::max(std::min(from, wanted), std::min(from, sizes_.first_within(bounds.log_bytes_max).value));
    if (from < first_.value + interval) return {};
  }
  return {from};
}

} // namespace burrow
