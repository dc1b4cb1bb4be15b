#include "cluster/queue/commands/reindex.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/records/frozen/rehash.hpp"
#include "cluster/queue/records/group_records.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::size_t reindex_page = 64;

draft::page scan_messages(work& txn, const queue_record& record, place from, place to) {
  return txn.state().scan({.from = key::message(record.number, from),
                           .to = key::message(record.number, to),
                           .order = direction::ascending,
                           .items_max = reindex_page});
}

std::uint32_t retention_seconds(const queue_rules& rules, duration fallback) {
  const auto ttl = std::chrono::duration_cast<std::chrono::seconds>(retention_of(rules, fallback));
  return static_cast<std::uint32_t>(ttl.count());
}

/// The next messages that the change has to reach. Their deadline groups are requested together, to load in one round.
std::vector<held> next_for_retention(work& txn, const queue_record& record) {
  auto page = scan_messages(txn, record, record.retention.next, record.retention.end);
  std::vector<held> messages;
  messages.reserve(page.items.size());
  for (auto& [key, bytes] : page.items) {
    const held& loaded = messages.emplace_back(*hold(record, {key::last_number(key)}, std::move(bytes)));
    if (loaded.now.ttl_group != 0)
      static_cast<void>(txn.state().get(key::group(record.number, loaded.indexed_expiry(), loaded.now.ttl_group)));
  }
  return messages;
}

/// False if the queue has to continue in a later entry.
bool regroup_queue(work& txn, queue_state& queue, std::size_t floor) {
  queue_record& record = queue.record;
  queue.changed = true;
  for (bool complete = false; !complete;) {
    auto page = scan_messages(txn, record, record.groups.sorted, place_end);
    if (!txn.ok()) return false;
    for (auto& [key, bytes] : page.items) {
      if (txn.budget() <= floor || !txn.spend()) return false;
      auto stored = decode_message({key::last_number(key)}, bytes);
      BURROW_ASSERT(stored);
      held loaded{std::move(*stored), std::move(bytes)};
      reindex_group(txn, queue, loaded);
      if (!txn.ok()) return false;
    }
    complete = page.complete;
  }
  if (!record.keeps_mode()) { // every visible message is indexed now, so the fresh part starts again
    record.head = txn.next_place();
    record.tail = place_end;
  }
  txn.note_regroup(queue, false);
  record.groups.was = 0;
  record.groups.sorted = {};
  queue.shown += record.takeable();
  return true;
}

/// Removes an entry that version 3 or 4 left on the list when its queue disappeared. `queue` has that name now.
void drop_stale_regroup(work& txn, queue_state& queue, const draft::pair& listed) {
  txn.state().erase(listed.first, listed.second);
  if (queue.record.groups.was == 0 && queue.record.groups.sorted != place{}) {
    queue.record.groups.sorted = {};
    queue.passed = true;
  }
  begin_rehash(txn.state()); // each visit to the entry removed a key that did not exist
}

/// Works on the queue that `listed` names. False if it continues in a later entry.
bool regroup_listed(work& txn, const draft::pair& listed, std::size_t floor) {
  queue_state& queue = txn.open(key::queue_of(std::string(1, key::queue_family) + listed.second));
  if (!txn.ok()) return false;
  const bool stale = queue.record.groups.was == 0 || queue.record.number.value != key::last_number(listed.first);
  const std::size_t budget = txn.budget();
  if (txn.version() >= version_repairs_regroups) {
    if (stale) drop_stale_regroup(txn, queue, listed);
    return (stale || regroup_queue(txn, queue, floor)) && (txn.budget() < budget || txn.spend());
  }
  // Versions 3 and 4 count a stale entry down again and again without removing it. Once the count had wrapped around
  // and a whole pass cost nothing, they never finished the log entry, so no replica has another result for it.
  const bool wrapped = static_cast<std::int64_t>(txn.shard_state().regrouping) < 0;
  const bool whole_pass = queue.record.groups.sorted == place{};
  if (!regroup_queue(txn, queue, floor)) return false;
  if (stale && wrapped && whole_pass && txn.budget() == budget) txn.edit_shard().regrouping = 0;
  return true;
}

/// `change` gives the new retention and its options.
void start_retention_change(work& txn, queue_state& queue, std::uint32_t previous_s, retention_change change) {
  if (!queue.exists()) return;
  queue_record& record = queue.record;
  // A running change has marked the messages that it reached. The others still have the ttl from before it.
  change.previous_s = record.retention.is_running() ? record.retention.previous_s : previous_s;
  change.spares_delays = txn.version() >= version_ttl_after_delay;
  change.next = record.ttl_from = record.first;
  change.end = {txn.number()};
  record.retention = change;
  record.ttl_due = record.ttl_last = no_instant;
  continue_retention(txn, queue, txn.budget() - std::min(txn.budget(), limits::entry_due_max));
}

/// 0 means never.
bool is_longer_retention(std::uint32_t ttl_s, std::uint32_t other_s) {
  return other_s != 0 && (ttl_s == 0 || ttl_s > other_s);
}

} // namespace

void begin_retention(work& txn, queue_state& queue, const queue_rules& before, duration fallback, bool only_extends) {
  retention_change change;
  change.ttl_s = retention_seconds(queue.record.rules, fallback);
  change.only_extends = only_extends;
  start_retention_change(txn, queue, retention_seconds(before, fallback), change);
}

bool extend_retention(work& txn, queue_state& queue, const queue_rules& before, duration fallback) {
  const queue_record& record = queue.record;
  if (txn.version() < version_job_progress || !record.rules.default_ttl_s) return false;
  const std::uint32_t previous_s = retention_seconds(before, fallback);
  retention_change change;
  change.ttl_s = retention_seconds(record.rules, fallback);
  // Without a default_ttl, messages can have any ttl: that of an earlier setting, another dialect, or an import.
  const bool is_first = !before.default_ttl_s && txn.version() >= version_0_5;
  if (!is_first && !is_longer_retention(change.ttl_s, previous_s)) return false;
  change.only_extends = true;
  change.began = txn.now();
  if (const retention_change& running = record.retention; running.is_running()) { // what it has saved stays saved
    change.began = running.began;
    if (is_longer_retention(running.ttl_s, change.ttl_s)) change.ttl_s = running.ttl_s;
  }
  start_retention_change(txn, queue, previous_s, change);
  return true;
}

void end_retention(work& txn, queue_state& queue) {
  retention_change change;
  change.only_extends = true;
  change.began = txn.now();
  start_retention_change(txn, queue, limits::default_ttl_s, change);
}

bool continue_retention(work& txn, queue_state& queue, std::size_t floor) {
  retention_change& change = queue.record.retention;
  while (change.is_running()) {
    queue.changed = true;
    auto page = next_for_retention(txn, queue.record);
    for (held& loaded : page) {
      if (!txn.ok() || txn.budget() <= floor || !txn.spend()) return false;
      change.next = {loaded.item().place.value + 1};
      if (loaded.item().is_gone(txn.now()))
        expire(txn, queue, loaded);
      else
        reindex_retention(txn, queue, loaded);
    }
    if (!txn.ok()) return false;
    if (page.size() < reindex_page) change = {};
  }
  return true;
}

void begin_regroup(work& txn, queue_state& queue, group_mode old_mode) {
  queue.record.groups.was = static_cast<std::uint8_t>(static_cast<std::uint8_t>(old_mode) + 1);
  queue.record.groups.sorted = {};
  txn.note_regroup(queue, true);
}

void regroup(work& txn, std::size_t messages_max) {
  const std::size_t floor = txn.budget() - std::min(txn.budget(), messages_max);
  while (txn.ok() && txn.shard_state().regrouping > 0 && txn.budget() > floor) {
    const auto first = txn.state().scan({.from = std::string(1, key::regroup_family),
                                         .to = key::family_end(key::regroup_family),
                                         .order = direction::ascending,
                                         .items_max = 1});
    if (!txn.ok()) return;
    if (first.items.empty()) {
      if (!is_rehashing(txn.state())) txn.edit_shard().regrouping = 0;
      return;
    }
    if (!regroup_listed(txn, first.items.front(), floor)) return;
  }
}

} // namespace burrow::queue
