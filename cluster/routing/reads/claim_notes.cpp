#include "cluster/routing/reads/claim_notes.hpp"

#include "cluster/queue/records/idempotency_records.hpp"
#include "cluster/queue/types/layout.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

#include <string>
#include <utility>

namespace burrow::partitioning {
namespace {

/// The machine remembers a take that finds nothing only if it is not the first step of its call.
constexpr std::uint32_t note_step = 1;

/// No key of a client contains a space.
std::string note_key(const operation& whole, shard_id target) {
  const hash128 key = hash_of(std::get<queue::take>(whole.what).idempotency_key);
  return std::to_string(key.high) + ' ' + std::to_string(key.low) + ' ' + std::to_string(target.value);
}

} // namespace

bool keeps_claim_notes(const queue_context& queue) { return queue.layout().partitions() > 2; }

bool had_no_notes(const queue::layout& layout, shard_id keeper, shard_id target) {
  // Any growth causes `has_former_keys`. The layout tells whether keys were ever confined to one or two partitions.
  const bool was_small = layout.keyed <= 2 || (layout.spreads & 0b11U) != 0;
  return was_small && layout.index_of(keeper) < std::size_t{2} && layout.index_of(target) < std::size_t{2};
}

operation claim_note(const operation& whole, shard_id target) {
  const auto& claim = std::get<queue::take>(whole.what);
  queue::take note;
  note.hide = claim.hide;
  note.only = {place{}}; // no message has this place
  note.idempotency_key = note_key(whole, target);
  note.fallback = claim.fallback;
  note.bounds = claim.bounds;
  note.step = note_step;
  note.attempt = true; // a retry stores it again, so that it lasts as long as the key
  return take_part(whole, std::move(note));
}

operation look_for_claim_note(const operation& whole, shard_id target) {
  return read_part(queue::look{.idempotency_key = queue::key::of_step(note_key(whole, target), note_step)});
}

std::optional<shard_id> choose_note_keeper(const queue_context& queue, shard_id target,
                                           const std::set<shard_id>& unavailable, const std::set<shard_id>& tried) {
  const auto rank = [&](shard_id shard) {
    return std::pair{!unavailable.contains(shard) && queue.leader_of(shard).node.value != 0, queue.is_local(shard)};
  };
  const auto& shards = queue.layout().shards;
  const std::size_t first = queue.layout().index_of(target).value_or(0);
  std::optional<shard_id> best;
  for (std::size_t n = 1; n <= shards.size(); ++n) {
    const shard_id shard = shards[(first + n) % shards.size()];
    if (shard != target && !tried.contains(shard) && (!best || rank(shard) > rank(*best))) best = shard;
  }
  return best;
}

} // namespace burrow::partitioning
