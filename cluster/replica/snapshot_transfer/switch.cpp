// From the old state and log to a snapshot that has come whole, in one synced batch.
#include "cluster/replica/impl.hpp"
#include "cluster/storage/keys.hpp"

namespace burrow {

void replica::impl::begin_switch() {
  if (!receiver.is_whole()) return receiver.give_up();
  const auto meta = receiver.offer().meta;
  drain_core(); // what the core has to say about the old log comes before the switch
  if (!receiver.is_active() || damaged) return;
  if (!core.begin_switch(meta, receiver.offer().session)) return receiver.give_up();
  const auto state = receiver.finish();
  switching = std::make_unique<switch_state>(switch_state{meta, state.applied});
  log.switch_to(state.into, meta, state.applied, state.life);
  writes.next().sync = writes.next().of_switch = true;
}

/// The switch is on disk: everything that this life knew of the old state goes.
void replica::impl::finish_switch() {
  const auto done = std::move(switching);
  proposals.give_up(true);
  for (const auto& waits : with_bodies.drop_all()) respond_without_bodies(waits);
  catch_up.drop_load();
  apply_loads = {};
  due.drop_loads();
  bodies.clear();
  to_apply = {};
  log.switched();
  reports.forget_states();
  unflushed = empty_overlay();
  delta_since.reset();
  due_stale = true;
  prefix = keys::prefix(options.shard, record.generation);
  applied = done->applied;
  ++counted.installs;
  core.snapshot_installed(done->meta);
}

} // namespace burrow
