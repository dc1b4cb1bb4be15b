#include "cluster/queue/commands/moves/departure.hpp"

#include "cluster/queue/types/stored_size.hpp"

#include <utility>

namespace burrow::queue {
namespace {

/// Copies leave the rest of a shard's open moves to dead letters and redrives.
constexpr std::uint64_t moving_copies_max = limits::moves_open_max / 4 * 3;

// Moves between two shards travel in the order of their numbers. To keep that line short for other tenants, the weight
// of one tenant's open moves is limited, and the rest waits in its queues. A move weighs 1 for each 4 KiB, and 1 more
// if a full batch is ahead of it. So copies stop at 8 MiB or about 2300 messages.
constexpr std::uint32_t weight_unit_bytes = 4096;
constexpr std::uint64_t weight_max = limits::moves_open_max, copies_weight_max = weight_max / 2;

std::uint32_t weight_of(const leaving_message& leaving, const pair_record& pair) {
  return (leaving.moved.what.body.size + leaving.surcharge) / weight_unit_bytes +
         (pair.open >= limits::move_batch_messages_max ? 1 : 0);
}

} // namespace

bool has_room(work& txn, const tenant_id& tenant, shard_id to, arrival_kind kind) {
  const bool is_copy = kind == arrival_kind::copy;
  if (txn.shard_state().moving >= (is_copy ? moving_copies_max : limits::moves_open_max)) return false;
  const pair_record& pair = txn.pair(to);
  if (pair.weight_of(tenant) >= (is_copy ? copies_weight_max : weight_max)) return false;
  // The target remembers every number from the lowest open one on.
  return pair.open == 0 || pair.last + 1 < pair.lowest.number + limits::moves_open_max;
}

move_key open_move(work& txn, leaving_message leaving, const move_route& route) {
  pair_record& pair = txn.pair(route.shard);
  const move_key move{route.shard, {txn.shard_state().life, ++pair.last}};
  leaving.moved.number = move.number;
  leaving.moved.route = route.revision != 0 ? route : move_route{};
  leaving.weight = txn.version() >= version_arrivals ? weight_of(leaving, pair) : 0;
  pair.add_weight(leaving.from.tenant, leaving.weight);
  if (pair.open++ == 0) pair.lowest = move.number;
  ++txn.edit_shard().moving;
  txn.state().put(key::leaving(move.to, move.number), encode(leaving), std::nullopt);
  txn.note_leaving(move.to);
  return move;
}

move_key depart(work& txn, queue_state& source, moved_message moved, const message* original, const move_route& route,
                task_id task) {
  queue_record& record = source.record;
  message& item = moved.what;
  const std::uint32_t surcharge = txn.version() >= version_counts_copies ? surcharge_of(item, record.moves.moving) : 0;
  ++record.moves.moving;
  record.moves.moving_bytes += item.body.size;
  record.bytes += item.body.size;
  record.surcharge.moving += surcharge;
  source.changed = true;
  item.place = {};
  item.hidden_until = no_instant;
  item.set_claim({});
  item.claimed = item.in_ttl_order = item.postponed = false;
  leaving_message leaving{std::move(moved), source.ref, task.value};
  leaving.surcharge = surcharge;
  if (original != nullptr) {
    leaving.original = *original;
    leaving.original.attributes = {};
    leaving.original.postponed = false;
    leaving.original.notes.holder.reset();
  }
  return open_move(txn, std::move(leaving), route);
}

} // namespace burrow::queue
