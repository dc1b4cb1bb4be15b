// Committed entries, in order, one delta each. An apply that lacks something is abandoned without effect and repeated
// when it has been loaded; nothing behind it is applied meanwhile.
#include "cluster/replica/impl.hpp"
#include "cluster/replica/time/dates.hpp"

#include <algorithm>

namespace burrow {
namespace {

hash128 hash_change(const queue::delta& changes) {
  hash128 hash;
  for (const auto& c : changes.changes) {
    if (c.old_hash) hash = hash - *c.old_hash;
    if (c.value) hash = hash + hash_of(c.key, *c.value);
  }
  return hash;
}

/// One apply before the witness, who hears of its end whatever happens in between.
class witnessed_apply {
public:
  witnessed_apply(apply_crash_marker* witness, shard_id shard, log_index entry, bool alone)
      : witness_(witness), shard_(shard) {
    if (witness_ != nullptr) witness_->begin(shard, entry, alone);
  }
  ~witnessed_apply() {
    if (witness_ == nullptr) return;
    if (done_) witness_->end(shard_);
    else witness_->abandoned(shard_);
  }
  witnessed_apply(const witnessed_apply&) = delete;
  witnessed_apply& operator=(const witnessed_apply&) = delete;
  void done() { done_ = true; }

private:
  apply_crash_marker* witness_;
  shard_id shard_;
  bool done_ = false;
};

} // namespace

void replica::impl::apply_committed() {
  while (!to_apply.entries.empty() && !apply_loads.loading && !damaged && !switching &&
         unflushed.bytes() < limits::overlay_bytes_max) {
    const auto& e = to_apply.entries.front();
    if (e.kind == raft::entry_kind::command) {
      if (!apply_next(e)) return;
    } else {
      note_applied(e, applied.time, {});
      if (leads && !serves && e.term == leads_in) {
        serves = true;
        rates.start(now.steady);
        // All that was logged before is applied now; it may be later than what was when leadership began.
        if (applied.time > clock.now(voters_time())) clock.start({now.steady, no_instant}, applied.time);
        effects.push_back(role_effect{true, leads_in});
      }
    }
    release(apply_loads);
    to_apply.bytes -= e.size();
    to_apply.entries.pop_front();
  }
}

bool replica::impl::apply_next(const raft::entry& e) {
  const auto how = crashes.of(e.index);
  if (how == attempt::refused) {
    enter_quarantine(e.index);
    return false;
  }
  witnessed_apply guard(options.witness.get(), options.shard, e.index, how == attempt::alone);
  if (!apply_command(e)) return false;
  guard.done();
  return true;
}

bool replica::impl::apply_command(const raft::entry& e) {
  const auto& local = *static_cast<const local_entry*>(e.payload.decoded.get());
  const auto at = std::max(local.command.now, applied.time);
  auto state = view(apply_loads);
  auto out = queue::apply({options.shard, e.index, at, local.command.offsets.date}, local.command.what, state);
  if (state.failure()) {
    fail(*state.failure());
    return false;
  }
  if (!out.missing.empty()) {
    ++counted.applies_abandoned;
    // What is known beforehand comes with the first load, so that a hundred ids are not a hundred rounds.
    if (apply_loads.got.empty()) {
      for (const auto& k : queue::keys(local.command.what)) state.want(k);
    }
    if (!state.wants())
      for (const auto& k : out.missing) state.want(k);
    loads.start(apply_loads, state.take_wanted());
    return false;
  }
  applied.machine_version = out.version;
  const clock_offsets& offsets = local.command.offsets;
  history.note_applied(e.index, at, offsets.wall, offsets.wall - applied.offsets.wall, now);
  applied.offsets = offsets;
  if (out.state_hash) applied.state_hash = *out.state_hash - hash_change(out.changes); // note_applied() adds it again
  note_applied(e, at, std::move(out.changes));
  counted.commands_applied += local.command.what.commands.size();
  for (auto& u : out.usage) effects.push_back(usage_effect{std::move(u)});
  finish_entry(local, out);
  return true;
}

void replica::impl::note_applied(const raft::entry& e, instant at, queue::delta changes) {
  BURROW_ASSERT(e.index.value == applied.index.value + 1);
  applied.state_hash = applied.state_hash + hash_change(changes);
  applied.index = e.index;
  applied.term = e.term;
  applied.time = at;
  reads.note_applied(changes);
  unflushed.add(applied, std::move(changes));
  if (!delta_since) delta_since = now.steady;
  ++counted.entries_applied;
  due_stale = true;
  reports.note_state();
}

void replica::impl::finish_entry(const local_entry& local, queue::outcome& out) {
  const auto& commands = local.command.what.commands;
  BURROW_ASSERT(out.replies.size() == commands.size());
  const auto keep = proposals.finish(local);
  if (!keep) return;
  effects.reserve(effects.size() + local.origins.size() + out.effects.size() + 2);
  auto next_repeated = out.repeated.begin();
  for (std::size_t i = 0; i < local.origins.size(); ++i) {
    const bool repeated = next_repeated != out.repeated.end() && *next_repeated == i;
    next_repeated += repeated ? 1 : 0;
    if (const auto* const inserted = std::get_if<queue::insert_reply>(&out.replies[i]); inserted != nullptr && leads)
      rates.add_refusal(now.steady, commands[i].queue, inserted->refused_by);
    to_dates(out.replies[i], applied.offsets.date);
    moves.expect(local.origins[i].from, out.replies[i]);
    reply_effect reply{local.origins[i].from, std::move(out.replies[i]), {}, repeated};
    if (local.origins[i].want_bodies)
      respond_with_bodies(std::move(reply), commands[i].queue.tenant, local.origins[i].by_ref_above);
    else
      moves.reply(std::move(reply));
  }
  if (local.origins.empty()) finish_own(commands.front());
  if (!leads) return;
  for (const auto to : out.leaving_to) moves.note(to);
  for (const auto& change : out.tallies) parts.note(change);
  for (const auto& a : out.activity) {
    rates.add(now.steady, a.queue, a.did);
    did += a.did;
  }
  for (const auto& change : out.discards)
    if (auto line = discards.add(now.steady, change)) effects.push_back(notify_effect{std::move(*line)});
  for (auto& e : out.effects) effects.push_back(notify_effect{std::move(e)});
}

/// An entry that this leadership proposed by itself is applied.
void replica::impl::finish_own(const queue::command& what) {
  if (const auto* const left = std::get_if<queue::left>(&what.what))
    moves.left(*left);
  else if (const auto* const step = std::get_if<queue::redrive_step>(&what.what))
    moves.step_applied(step->task);
}

} // namespace burrow
