#include "cluster/queue/records/tallies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/endings.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {
namespace {

/// No name has this byte, and forgotten endings have 2.
constexpr char erased_tally_marker = 3;
/// What a part's record counts towards its account besides its value.
constexpr std::uint64_t part_fixed_bytes = 32;

std::uint32_t& counter_of_part(tally_record& tally, part_state state) {
  if (state == part_state::live) return tally.live;
  return state == part_state::done ? tally.done : tally.failed;
}

part_record live_part_record(const queue_state& queue, const message_id& id) {
  return {{.id = id}, queue.record.number};
}

/// `stored` is the present record, which has the state `before`.
void write_part(work& txn, tally_record& tally, std::uint32_t number, const part_record& part,
                const std::optional<std::string>& stored, part_state before) {
  if (stored) {
    BURROW_ASSERT(counter_of_part(tally, before) > 0);
    --counter_of_part(tally, before);
    tally.bytes -= part_fixed_bytes + stored->size();
  }
  std::string bytes = encode(part);
  ++counter_of_part(tally, part_state_of(part.job));
  tally.bytes += part_fixed_bytes + bytes.size();
  tally.end = std::max(tally.end, number + 1);
  txn.state().put(key::part(tally.number, number), std::move(bytes), stored);
}

} // namespace

loaded_tally hold_tally(const queue_record& queue, const parts_key& name, std::string stored) {
  auto record = decode_tally(stored);
  BURROW_ASSERT(record);
  // A queue that still has a live part keeps its number.
  if (record->held_under != queue.number) record->failed += std::exchange(record->live, 0);
  record->held_under = queue.number;
  const std::uint64_t bytes = record->bytes;
  return {name, *std::move(record), std::move(stored), bytes};
}

std::optional<loaded_tally> read_tally(work& txn, const queue_state& queue, const parts_key& name) {
  auto stored = queue.record.tallies.count > 0 ? txn.state().get(key::tally(queue.ref, name)) : std::nullopt;
  if (!stored) return std::nullopt;
  return hold_tally(queue.record, name, *std::move(stored));
}

void save_tally(work& txn, queue_state& queue, loaded_tally& tally) {
  tally_record& record = tally.record;
  if (record.revision != txn.index() && tally.stored == encode(record)) return;
  if (!tally.stored) {
    ++queue.record.tallies.count;
    ++txn.edit_shard().tallies;
  }
  record.revision = txn.index();
  queue.record.tallies.bytes += record.bytes - std::exchange(tally.counted_bytes, record.bytes); // modulo 2^64
  queue.passed = true;
  std::string bytes = encode(record);
  txn.state().put(key::tally(queue.ref, tally.key), bytes, tally.stored);
  tally.stored = std::move(bytes);
  if (record.is_sealed) queue.changed_tallies[tally.key] = record.live == 0;
}

void erase_tally(work& txn, queue_state& queue, const loaded_tally& tally) {
  BURROW_ASSERT(tally.stored);
  txn.state().erase(key::tally(queue.ref, tally.key), *tally.stored);
  --queue.record.tallies.count;
  queue.record.tallies.bytes -= tally.counted_bytes;
  queue.passed = true;
  --txn.edit_shard().tallies;
  if (tally.record.parts() == 0) return;
  txn.state().put(key::sweep(tally.record.number), erased_tally_marker + queue.key.substr(1), std::nullopt);
  ++txn.edit_shard().sweeps;
}

std::optional<queue_ref> queue_of_erased_tally(std::string_view value) {
  if (!value.starts_with(erased_tally_marker)) return std::nullopt;
  return key::queue_of(std::string(1, key::queue_family).append(value.substr(1)));
}

job_status status_of_part(const queue_record& queue, std::string_view stored) {
  auto part = decode_part(stored);
  BURROW_ASSERT(part);
  if (!part->job.has_ended() && part->held_under != queue.number) part->job.state = job_state::deleted;
  return std::move(part->job);
}

std::optional<std::string> read_part(work& txn, const tally_record& tally, std::uint32_t number) {
  return number < tally.end ? txn.state().get(key::part(tally.number, number)) : std::nullopt;
}

void add_part(work& txn, queue_state& queue, const part_link& link, const message_id& id) {
  auto tally = read_tally(txn, queue, link.key);
  const auto stored = tally ? read_part(txn, tally->record, link.number) : std::nullopt;
  if (!txn.ok()) return;
  BURROW_ASSERT(tally && tally->record.number == link.tally);
  write_part(txn, tally->record, link.number, live_part_record(queue, id), stored, part_state::failed);
  save_tally(txn, queue, *tally);
}

void resume_part(work& txn, queue_state& queue, message& item) {
  BURROW_ASSERT(item.part);
  part_link& link = *item.part;
  link.tally = {};
  const auto tally = read_tally(txn, queue, link.key);
  const auto stored = tally ? read_part(txn, tally->record, link.number) : std::nullopt;
  if (!tally || !stored) return;
  const job_status earlier = status_of_part(queue.record, *stored);
  if (earlier.id != item.id || part_state_of(earlier) != part_state::failed) return;
  link.tally = tally->record.number;
  add_part(txn, queue, link, item.id);
}

job_status ending_of_part(const work& txn, const message& item, job_state state) {
  job_status ending = status_of(item, state);
  ending.ended = txn.now();
  ending.progress.clear();
  return ending;
}

void end_part(work& txn, queue_state& queue, const part_link& link, job_status ending) {
  auto tally = read_tally(txn, queue, link.key);
  if (!tally || tally->record.number != link.tally) return; // it was erased
  // The record is not read, because it is often the only key that the entry would have to load.
  const std::string stored = encode(live_part_record(queue, ending.id));
  write_part(txn, tally->record, link.number, {std::move(ending)}, stored, part_state::live);
  save_tally(txn, queue, *tally);
}

} // namespace burrow::queue
