#include "cluster/replica/replica.hpp"

#include "cluster/queue/types/version.hpp"
#include "cluster/replica/impl.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// What a snapshot transfer has left that never came to its switch.
void sweep_generations(write_batch& batch, shard_id of, generation valid_one) {
  const auto valid = keys::prefix(of, valid_one);
  const auto shard = keys::raft_state(of);
  for (const auto where : {family::queue, family::body}) {
    batch.erase_range(where, shard, valid);
    batch.erase_range(where, keys::after_prefix(valid), keys::after_prefix(shard));
  }
}

} // namespace

replica::impl::impl(replica_options o, const store& from, const stored_replica& stored, clock_reading at)
    : replica_context(std::move(o), from, stored, at)
    , log(*this, writes, stored.log_bytes) {
  version.known = std::min(options.version_known, queue::version_supported);
  if (stored.garbage) sweep_generations(writes.batch(), options.shard, record.generation);
  if (options.witness) crashes = quarantine(options.witness->found(options.shard));
  if (crashes.closes(applied.index, core.status().last))
    enter_quarantine(crashes.suspect());
  else if (!has_peers()) core.tick();
}

void replica::impl::advance_time(clock_reading at) {
  if (at.steady > now.steady) now.steady = at.steady;
  now.wall = at.wall;
  if (!damaged) ticks.advance();
}

// Serves nothing from now on and keeps what is on disk as it is. Whoever waits is told what is known: a proposal that
// was not logged was not done, of the others nobody knows.
void replica::impl::fail(error why) {
  if (damaged) return;
  damaged = true;
  lose_leadership();
  writes.drop();
  receiver.drop();
  catch_up.give_back();
  outbox.drop_all();
  for (const auto& waits : with_bodies.drop_all()) respond_without_bodies(waits);
  body_reads.refuse_all();
  effects.push_back(damaged_effect{std::move(why)});
}

// Twice the process ended while it applied this entry: a third time would take all other shards along, again and again.
void replica::impl::enter_quarantine(log_index entry) {
  quarantined = true;
  fail({errc::unavailable, "quarantined: the process crashed twice while applying entry " +
                               std::to_string(entry.value) + " of shard " + std::to_string(options.shard.value)});
}

void replica::impl::lose_leadership() {
  const bool did_serve = serves;
  leads = serves = false;
  version.in_force = 0;
  const auto no = damaged ? errc::unavailable : errc::not_leader;
  proposals.refuse_waiting(no);
  proposals.give_up(damaged);
  for (const auto from : reads.drop_all()) {
    if (!move_driver::is_own(from)) effects.push_back(answer_effect{from, no, {}});
  }
  rates.clear();
  moves.clear();
  parts.clear();
  reports.forget();
  catch_up.stop();
  sender.close_all();
  if (did_serve) effects.push_back(role_effect{false, leads_in});
}

void replica::impl::begin_leading() {
  start_clock();
  receiver.give_up();
  // Before anything else is logged: what a lost entry had numbered must not be taken for what comes now.
  if (record.life > 1) proposals.propose_own({{}, {}, queue::begin_life{record.life}});
}

void replica::impl::take_role(const raft::role_change& role) {
  if (leads) lose_leadership(); // also if it leads again by now, in a later term
  leads = role.leads;
  leads_in = leads ? role.term : leads_in;
  if (leads) begin_leading();
  // A newcomer knows no members yet when it first hears its leader.
  const bool led_elsewhere = role.leader && role.leader->node != options.self;
  if (!has_peers() && !led_elsewhere) return;
  if (leader_told.leader == role.leader && leader_told.in == role.term) return;
  leader_told = {role.term, role.leader};
  effects.push_back(leader_told);
}

void replica::impl::drain_core() {
  auto out = core.take_output();
  for (auto& m : out.send_now) outbox.send(std::move(m));
  take_reports(out);
  if (out.role) take_role(*out.role);
  if (damaged) return;
  if (!out.persist.empty()) log.put(out.persist);
  for (auto& m : out.send_persisted) outbox.defer(std::move(m));
  for (auto& e : out.committed) {
    to_apply.bytes += e.size();
    to_apply.entries.push_back(std::move(e));
  }
  for (const auto& r : out.reads) {
    for (auto& refused : reads.indexed(r)) respond(std::move(refused));
  }
  if (out.fetch) catch_up.want(*out.fetch);
  for (const auto to : out.installs) sender.open(to);
  if (out.offer) receiver.start(*std::move(out.offer));
}

// ---- the interface ----------------------------------------------------------------------------------------------

replica::replica(replica_options options, const store& from, std::shared_ptr<const stored_replica> stored,
                 clock_reading now)
    : impl_(std::make_unique<impl>(std::move(options), from, *stored, now)) {}
replica::~replica() = default;

void replica::propose(clock_reading now, proposal what) {
  impl_->advance_time(now);
  impl_->propose(std::move(what));
}

void replica::ask(clock_reading now, question what) {
  impl_->advance_time(now);
  impl_->ask(std::move(what));
}

void replica::persisted(clock_reading now, persist_ticket ticket) {
  impl_->advance_time(now);
  if (!impl_->damaged) impl_->persisted(ticket);
}

void replica::loaded(clock_reading now, load_id id, std::vector<loaded_item> values) {
  impl_->advance_time(now);
  if (!impl_->damaged) impl_->loaded(id, std::move(values));
}

void replica::tick(clock_reading now) { impl_->advance_time(now); }

void replica::called(clock_reading now, correlation_id call, result<queue::reply> outcome) {
  impl_->advance_time(now);
  if (part_reporter::is_own(call))
    impl_->parts.called(call, outcome);
  else if (!impl_->damaged)
    impl_->propose_step(impl_->moves.called(call, outcome));
}
void replica::called(clock_reading now, correlation_id call, result<queue::answer> outcome) {
  impl_->advance_time(now);
  if (part_reporter::is_own(call))
    impl_->parts.called(call, outcome);
  else if (!impl_->damaged)
    impl_->propose_step(impl_->moves.called(call, outcome));
}

void replica::know_version(std::uint16_t version) {
  impl_->version.known = std::min(version, queue::version_supported);
}

void replica::disk_low(bool low) { impl_->disk_is_low = low; }

void replica::disk_hung(bool is_hung) { impl_->core.disk_hung(is_hung); }

void replica::suspect(clock_reading now, node_id node) {
  impl_->advance_time(now);
  if (!impl_->damaged) impl_->core.suspect(node);
}

void replica::wake(clock_reading now) {
  impl_->advance_time(now);
  if (!impl_->damaged) impl_->core.wake_up();
}

void replica::wake_group(clock_reading now) {
  impl_->advance_time(now);
  if (!impl_->damaged) impl_->core.wake_group();
}

result<log_index> replica::change(clock_reading now, const raft::config_change& wanted) {
  impl_->advance_time(now);
  if (impl_->damaged) return errc::unavailable;
  return impl_->core.change(wanted);
}

result<void> replica::transfer(clock_reading now, node_id to) {
  impl_->advance_time(now);
  if (impl_->damaged) return errc::unavailable;
  return impl_->core.transfer(to);
}

raft::raft_status replica::group() const { return impl_->core.status(); }
const raft::configuration& replica::members() const { return impl_->core.config(); }
std::vector<raft::follower_progress> replica::followers() const {
  auto all = impl_->core.followers();
  for (auto& follower : all)
    if (follower.installing) follower.copied_bytes = impl_->sender.copied_bytes(follower.who.node);
  return all;
}

void replica::drain(clock_reading now) {
  impl_->advance_time(now);
  impl_->draining = true;
}

std::vector<replica_effect> replica::take_effects() {
  auto& r = *impl_;
  if (!r.damaged) {
    if (r.proposals.waiting() > 0) r.follow_clock();
    r.propose_waiting();
    r.drain_core();
    r.apply_committed();
    r.follow_clock();
    r.reads.begin_turn();
    r.answer_reads();
    r.serve_body_reads();
    r.check_due();
    // What is read is mostly in memory, and then the next piece can be read at once.
    for (std::size_t n = 0; r.drive_moves() && n < limits::move_batches_max; ++n) r.answer_reads();
    r.tell_time_ahead();
    r.sender.close_late();
    if (r.receiver.go_on()) r.begin_switch();
    r.cut_log();
    r.drain_core();
    r.catch_up.read();
    r.put_deltas();
    r.emit_persist();
    r.outbox.end_turn();
    r.emit_timer();
  }
  return std::exchange(r.effects, {});
}

move_counts replica::moves() const {
  return {impl_->due.found().moving, impl_->counted.moves_left, impl_->counted.arrivals_resent};
}

std::uint64_t replica::read_pauses() const { return impl_->reads.pauses(); }

const queue::activity& replica::did() const { return impl_->did; }

replica_status replica::status() const {
  auto& r = *impl_;
  auto out = r.counted;
  const auto core = r.core.status();
  out.leads = r.serves;
  out.inserts_refused = r.rates.refusals();
  out.damaged = r.damaged && !r.quarantined;
  out.quarantined = r.quarantined;
  out.in = core.term;
  out.last = core.last;
  out.committed = core.committed;
  out.applied = r.applied.index;
  out.first = r.log.first();
  out.waiting_proposals = r.proposals.waiting();
  out.inflight_commands = r.proposals.commands();
  out.inflight_bytes = r.proposals.bytes();
  out.overlay_bytes = r.unflushed.bytes();
  out.moving = r.due.found().moving;
  out.shard_time = r.leads ? r.shard_now() : r.applied.time;
  out.time_ahead = r.leads ? r.clock.ahead(r.voters_time()) : duration{0};
  out.clock_step = r.history.recent_step(r.now.steady);
  out.date_lag = r.applied.offsets.wall - r.applied.offsets.date;
  out.leader = core.leader;
  out.state_hash = r.applied.state_hash;
  out.asleep = core.asleep;
  out.switching = r.switching != nullptr;
  out.installing = r.receiver.is_active();
  return out;
}

} // namespace burrow
