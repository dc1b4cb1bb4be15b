#include "cluster/backup/verify.hpp"

#include "cluster/backup/queue_index.hpp"
#include "cluster/backup/retention.hpp"
#include "cluster/replica/recovery/logged_state.hpp"

#include <set>

namespace burrow::backup {
namespace {

/// What the two copies say about the moves from one shard to another. Both sets are limited by the open moves.
struct move_ledger {
  std::uint64_t issued = 0, settled_below = 1;
  std::set<std::uint64_t> leaving, arrived;

  [[nodiscard]] const char* inconsistency() const {
    if (settled_below > issued + 1 || (!arrived.empty() && *arrived.rbegin() > issued))
      return "the target has a message that the source has not sent";
    std::set<std::uint64_t> held(leaving.lower_bound(settled_below), leaving.end());
    held.insert(arrived.lower_bound(settled_below), arrived.end());
    return held.size() == issued + 1 - settled_below ? nullptr : "a message is in neither shard";
  }
};

using move_ledgers = std::map<std::pair<shard_id, shard_id>, move_ledger>; ///< by source and target

void note_moves(move_ledgers& ledgers, shard_id here, std::string_view key, std::string_view value) {
  using namespace queue;
  switch (key.front()) {
  case key::pair_family:
    ledgers[{here, key::shard_of(key)}].issued = decode_pair(value).value_or(pair_record{}).last;
    break;
  case key::leaving_family: ledgers[{here, key::shard_of(key)}].leaving.insert(key::move_of(key).number); break;
  case key::source_family:
    ledgers[{key::shard_of(key), here}].settled_below =
        std::max<std::uint64_t>(1, decode_move(value).value_or(move_number{}).number);
    break;
  case key::arrived_family: ledgers[{key::shard_of(key), here}].arrived.insert(key::move_of(key).number); break;
  default: break;
  }
}

/// Call it for the pairs of one shard, in order.
void count_pair(census_by_tenant& tenants, queue_index& queues, instant shard_time, std::string_view key,
                std::string_view value) {
  if (queue_index::is_queue(key)) {
    queues.add(key, value);
    if (queue::decode_queue(value).value_or(queue::queue_record{}).is_counted())
      ++tenants[queue::key::queue_of(key).tenant].queues;
  }
  const auto* const owner = queues.owner_of(key);
  if (const auto stored = owner != nullptr ? message_in(owner->retention, key, value) : std::nullopt) {
    auto& census = tenants[owner->name.tenant];
    ++census.messages;
    census.bytes += stored->item.body.size;
    if (stored->item.is_gone(shard_time)) ++census.expired;
  }
}

} // namespace

result<std::vector<std::string>> verify(target& from, const manifest& backup, const read_observer& observer) {
  std::vector<std::string> problems;
  move_ledgers ledgers;
  std::set<shard_id> comparable;
  for (const auto& copy : backup.shards) {
    const auto note = [&](std::string_view key, std::string_view value) {
      note_moves(ledgers, copy.shard, key, value);
      return true;
    };
    const auto done = read_shard(from, backup, copy, {note, nullptr, observer});
    if (!done && done.code() != errc::corrupt) return done.error();
    if (!done) problems.push_back(done.error().context);
    // In a later life a shard may have lost moves long before this backup. Shard 0 numbers restored messages, of which
    // it keeps no record.
    if (done && copy.life == 1 && copy.shard.value != 0) comparable.insert(copy.shard);
  }
  for (const auto& [shards, ledger] : ledgers) {
    if (!comparable.contains(shards.first) || !comparable.contains(shards.second)) continue;
    if (const auto* const problem = ledger.inconsistency())
      problems.push_back("moves from shard " + std::to_string(shards.first.value) + " to " + about(shards.second) +
                         problem);
  }
  return problems;
}

result<std::vector<std::string>> unmark_intact(target& in, const manifest& backup) {
  const auto present = in.list();
  if (!present) return present.error();
  std::vector<std::string> unmarked;
  for (const auto& copy : backup.shards) {
    for (const auto& object : copy.bodies) { // no other objects are ever marked
      auto name = body_name(backup.cluster, copy.shard, object);
      if (!present->contains(corruption_marker(name))) continue;
      const auto read = fetch_object(in, name, object.content);
      if (read.code() == errc::corrupt) continue;
      if (!read) return read.error();
      if (auto removed = in.remove(corruption_marker(name)); !removed) return removed.error();
      unmarked.push_back(std::move(name));
    }
  }
  return unmarked;
}

result<census_by_tenant> take_census(target& from, const manifest& backup, instant now, const read_observer& observer,
                                     damage_report* damage) {
  census_by_tenant tenants;
  for (const auto& copy : backup.shards) {
    queue_index queues;
    const auto count = [&](std::string_view key, std::string_view value) {
      count_pair(tenants, queues, now - copy.applied.offsets.wall, key, value);
      return false;
    };
    if (auto done = read_shard(from, backup, copy, {count, nullptr, observer, damage}); !done) return done.error();
  }
  return tenants;
}

result<void> add_to_census(census_by_tenant& tenants, const store& copy, shard_id shard, instant now) {
  queue_index queues;
  const auto count = [&](const codec::applied_record& applied, std::string_view key, std::string_view value) {
    count_pair(tenants, queues, now - applied.offsets.wall, key, value);
  };
  return read_logged_state(copy, shard, count);
}

} // namespace burrow::backup
