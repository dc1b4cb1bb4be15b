// What goes to the log writer beside the log: deltas; and what follows when it is written.
#include "cluster/replica/impl.hpp"

namespace burrow {
namespace {

/// So long, or so many bytes, deltas wait for others: a message that comes and goes meanwhile leaves nothing to write.
/// With more of them each batch would only be larger, and syncs wait for it.
constexpr duration gathered_for = std::chrono::milliseconds(10);
constexpr std::size_t gathered_bytes = 64 * limits::kib;

} // namespace

// Deltas travel with what is written anyway once they have gathered, or alone when they have waited long enough. The
// log can repeat them, so they ask for no sync.
void replica::impl::put_deltas() {
  // Behind a switch nothing of the old state may land.
  if (!unflushed.has_unsent() || damaged || switching) return;
  const auto wait = writes.has_batch() ? gathered_for : limits::delta_delay_max;
  const bool waited = delta_since && now.steady - *delta_since >= wait;
  const bool many = unflushed.unsent_bytes() >= gathered_bytes;
  if (!waited && !many && !draining) return;
  const std::set<body_key> pinned(with_bodies.pinned().begin(), with_bodies.pinned().end());
  const bool had_batch = writes.has_batch();
  const auto up_to = unflushed.write_to(writes.batch(), {options.shard, record.generation}, pinned);
  if (up_to == 0) { // a pinned body holds the oldest back: its reader comes first
    if (!had_batch) writes.drop();
    return;
  }
  writes.next().deltas_up_to = up_to;
  writes.next().sync = writes.next().sync || draining;
  delta_since = unflushed.has_unsent() ? std::optional{now.steady} : std::nullopt;
}

// It does not wait for a running sync: the log writer already batches, and a timer would only add latency.
void replica::impl::emit_persist() {
  if (damaged || !writes.has_batch()) return;
  writes.next().of_snapshot = receiver.end_batch();
  writes.emit(effects);
}

void replica::impl::persisted(persist_ticket ticket) {
  raft::persist_ticket of_core;
  std::uint64_t deltas = 0;
  while (const auto w = writes.take_written(ticket)) {
    if (w->of_core.number > 0) of_core = w->of_core;
    if (w->deltas_up_to > 0) deltas = w->deltas_up_to;
    if (w->of_snapshot) receiver.written();
    if (!w->of_switch) continue;
    // Tickets are told in their order, also around a switch; what was written of the old state is gone with it.
    if (of_core.number > 0) core.persisted(std::exchange(of_core, {}));
    deltas = 0;
    finish_switch();
  }
  if (deltas > 0) {
    unflushed.written(deltas, loads.last());
    for (const auto& b : unflushed.take_erased_bodies()) bodies.erase(b);
    unflushed.retire(loads.oldest_in_use());
  }
  if (of_core.number > 0) core.persisted(of_core);
  writes.told(ticket);
  outbox.send_written();
}

void replica::impl::cut_log() {
  if (switching) return;
  const auto from = log.cut_from(now.steady - active >= replica_idle_after, sender.lowest(), disk_is_low);
  if (from.value == 0) return;
  const auto& state = *unflushed.written_state();
  core.compacted({state.index, state.term, core.config(), state.machine_version, state.state_hash}, from);
}

} // namespace burrow
