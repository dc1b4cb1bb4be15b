#include "cluster/replica/context.hpp"

#include "cluster/base/random.hpp"
#include "cluster/raft/give_back.hpp"
#include "cluster/storage/keys.hpp"

namespace burrow {
namespace {

raft::stored_state state_of(const stored_replica& stored, bool lost_writes) {
  raft::stored_state out;
  out.hard = stored.record.hard;
  if (lost_writes) out.hard.vote = raft::forgotten_vote;
  out.snapshot = stored.record.snapshot;
  out.log_first = stored.record.log_first;
  out.terms = stored.terms;
  out.applied = stored.applied.index;
  out.tail = stored.tail;
  for (const auto& c : stored.record.configs) {
    if (c.index > out.snapshot.index && c.index <= out.applied) out.applied_config = c.config;
  }
  return out;
}

// Of ours: one for each shard that something leaves for, and one for each task.
constexpr std::size_t own_reads_max = 1024;

raft::raft_options core_options(const replica_options& o, const codec::replica_record& record) {
  auto out = o.core;
  out.self = {record.replica, o.self};
  // Replica ids and numbers of starts are both small. Voters with the same seed could split every vote.
  out.seed = random(record.replica.value).next() + record.start.value;
  out.reads_waiting_max = limits::questions_waiting_max + own_reads_max;
  return out;
}

} // namespace

replica_context::replica_context(replica_options o, const store& from, const stored_replica& stored, clock_reading at)
    : options(std::move(o))
    , source(from)
    , prefix(keys::prefix(options.shard, stored.record.generation))
    , record(stored.record)
    , core(core_options(options, stored.record), state_of(stored, options.check_state))
    , now(at)
    , applied(stored.applied) {
  ++record.start.value; // on disk with the first persist, which the election needs anyway
  if (options.check_state) ++record.life;
  for (const auto& entry : stored.tail) note_appended(entry);
}

bool replica_context::has_peers() const {
  const auto& c = core.config();
  const auto members = c.voters.size() + c.leaving.size() + c.learners.size();
  return members > 1 || (members == 1 && !(c.voters.size() == 1 && c.voters[0].replica == record.replica));
}

void replica_context::note_appended(const raft::entry& entry) {
  if (entry.kind != raft::entry_kind::command) return;
  const auto& local = *static_cast<const local_entry*>(entry.payload.decoded.get());
  history.appended(entry.index, local.command.offsets, applied.offsets);
}

void replica_context::release(load_holder& holder) {
  if (loads.release(holder)) unflushed.retire(loads.oldest_in_use());
}

} // namespace burrow
