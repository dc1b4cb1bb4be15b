#include "cluster/queue/commands/moves/departure.hpp"

#include "cluster/queue/types/stored_size.hpp"

#include <utility>

namespace burrow::queue {

move_key depart(work& w, queue_state& q, moved_message m, const message& original, shard_id to, task_id task) {
  pair_record& pair = w.pair(to);
  m.number = {w.shard_state().life, ++pair.last};
  if (pair.open++ == 0) pair.lowest = m.number;
  ++w.edit_shard().moving;
  auto& counts = q.record.moves;
  ++counts.moving;
  counts.moving_bytes += m.what.body.size;
  q.record.bytes += m.what.body.size;
  const move_key key{to, m.number};
  m.what.place = {};
  m.what.hidden_until = no_instant;
  m.what.claim = {};
  m.what.claimed = m.what.in_ttl_order = false;
  leaving_message leaving{std::move(m), q.ref, task.value};
  if (w.version() >= version_counts_copies) leaving.surcharge = surcharge_of(leaving.moved.what, counts.moving - 1);
  q.record.surcharge.moving += leaving.surcharge;
  if (leaving.moved.needs_queue) {
    leaving.original = original;
    leaving.original.attributes = {};
  }
  w.state().put(key::leaving(to, key.number), encode(leaving), std::nullopt);
  w.note_leaving(to);
  return key;
}

} // namespace burrow::queue
