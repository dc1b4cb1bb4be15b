#include "cluster/queue/indexes/removal.hpp"

#include "cluster/queue/records/discards.hpp"

namespace burrow::queue {

std::optional<job_state> ending_state_of(removal_reason reason) {
  switch (reason) {
  case removal_reason::done: return job_state::done;
  case removal_reason::deleted: return job_state::deleted;
  case removal_reason::expired: return job_state::expired;
  case removal_reason::dropped:
  case removal_reason::given_up: return job_state::dropped;
  case removal_reason::replaced:
  case removal_reason::moved: break;
  }
  return std::nullopt;
}

void finish_removal(work& txn, queue_state& queue, const message& item, removal_reason reason) {
  if (reason != removal_reason::moved) txn.body_gone(item.body);
  switch (reason) {
  case removal_reason::moved:
  case removal_reason::replaced: return;
  case removal_reason::done:
  case removal_reason::deleted: ++queue.did.deleted; return note_consumer(txn, queue);
  case removal_reason::expired: ++queue.did.expired; return note_discard(txn, queue, discard_reason::expired, item);
  case removal_reason::dropped: ++queue.did.deleted; return note_discard(txn, queue, discard_reason::dropped, item);
  case removal_reason::given_up: ++queue.did.deleted; return note_discard(txn, queue, discard_reason::given_up, item);
  }
}

std::uint64_t empty_queue(work& txn, queue_state& queue) {
  queue_record& record = queue.record;
  if (record.moves.moving > 0 && txn.version() >= version_existence) {
    record.incarnation.purged = txn.next_place();
    queue.changed = true;
  }
  const std::uint64_t count = record.messages();
  if (count == 0 && record.group_timers.count() == 0) return 0;
  txn.groups().store(); // otherwise they would be written again after the sweep
  txn.state().put(key::sweep(record.number), {}, std::nullopt);
  ++txn.edit_shard().sweeps;
  if (record.moves.lined > 0) remove_line(txn, queue, record.number);
  if (record.groups.was != 0) txn.note_regroup(queue, false);
  if (record.registered != no_instant)
    txn.state().erase(key::due(record.registered, record.number), std::string_view(queue.key).substr(1));
  record = record.emptied();
  queue.changed = true;
  queue.was_purged = true;
  queue.shown = 0;
  queue.altered = false;
  queue.did.deleted += count;
  return count;
}

} // namespace burrow::queue
