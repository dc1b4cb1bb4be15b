#include "cluster/queue/commands/redate.hpp"

#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/backlog.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// After a smaller step backwards, schedules wait for their next due time, so that none runs twice.
constexpr duration schedules_wait_max = std::chrono::hours(24) + std::chrono::minutes(1);
/// An entry starts again whenever it has to load something, so it reads only a few pages.
constexpr std::size_t redate_page_items = 32, redate_pages_max = 8;

std::vector<draft::pair> redate_page(work& txn, const std::string& from, const std::string& to) {
  return txn.state()
      .scan({.from = from, .to = to, .order = direction::ascending, .items_max = redate_page_items})
      .items;
}

void redate_message(work& txn, queue_state& queue, held& loaded) {
  message& item = loaded.item();
  const instant date = item.due_date;
  if (date == no_instant || item.hidden_until == no_instant || item.claimed || item.is_gone(txn.now())) return;
  const instant due = std::max(date - date_offset(txn), txn.now());
  const duration shift = due - item.hidden_until;
  if (shift == duration{0}) return;
  if (item.ttl_restarted == item.hidden_until) {
    // A later request may have given it a ttl that does not count from its due time.
    const bool moves_expiry = item.expires > item.hidden_until && (shift > duration{0} || !loaded.now.changed);
    if (moves_expiry) set_expiry(txn, queue, loaded, item.expires + shift);
    item.ttl_restarted = due;
  }
  set_hide(txn, queue, loaded, due > txn.now() ? due : no_instant, false);
  mark_postponed(txn, loaded);
  item.due_date = due > txn.now() ? date : no_instant;
  queue.altered = true;
  save(txn, queue, loaded);
}

/// Visits a page of the queue's deadlines. True if there are no more. A message that is met again is left alone.
bool redate_deadlines(work& txn, queue_state& queue, std::string& next) {
  const queue_number number = queue.record.number;
  // Numbers ascend, so this starts again if the queue was purged.
  next = std::max(next, key::group(number, no_instant, 0));
  const auto page = redate_page(txn, next, key::group(number, {-1}, ~std::uint64_t{0}));
  for (const auto& [deadline, places] : page)
    for (const place at : decode_places(places)) static_cast<void>(txn.state().get(key::message(number, at)));
  for (const auto& [deadline, encoded] : page) {
    const auto places = decode_places(encoded);
    if (!txn.ok() || !txn.spend(places.size())) return false;
    for (const place at : places)
      if (auto loaded = txn.ok() ? read(txn, queue, at) : std::nullopt) redate_message(txn, queue, *loaded);
    next = deadline + '\0';
  }
  return page.size() < redate_page_items;
}

/// Passes the queues without delayed messages, and works on the first that has some.
void redate_queues(work& txn, shard_dates& progress) {
  const auto page = redate_page(txn, progress.next_key, key::family_end(key::queue_family));
  if (page.empty()) progress = {progress.offset};
  for (const auto& [name, record] : page) {
    if (!txn.ok() || !txn.spend()) return;
    if (name != progress.next_key) progress = {progress.offset, name};
    const bool has_delays = decode_queue(record).value().delayed > 0;
    if (has_delays && !redate_deadlines(txn, txn.open(key::queue_of(name)), progress.next_deadline)) return;
    progress = {progress.offset, name + '\0'};
    if (has_delays) return;
  }
}

void redate_schedules(work& txn, shard_dates& progress) {
  const auto page = redate_page(txn, progress.next_key, key::family_end(key::schedule_family));
  if (page.empty()) progress.next_key.assign(1, key::queue_family);
  for (const auto& [name, record] : page) {
    if (!txn.ok() || !txn.spend()) return;
    rewind_schedule(txn, decode_schedule(name, record).value());
    progress.next_key = name + '\0';
  }
}

} // namespace

void notice_date_step(work& txn) {
  const shard_dates& dates = txn.shard_state().dates;
  if (!txn.ok() || dates.offset == date_offset(txn)) return;
  const bool rewinds =
      dates.offset - date_offset(txn) > schedules_wait_max || dates.next_key.starts_with(key::schedule_family);
  txn.edit_shard().dates = {date_offset(txn), std::string(1, rewinds ? key::schedule_family : key::queue_family)};
}

void continue_redating(work& txn) {
  shard_dates& progress = txn.edit_shard().dates;
  for (std::size_t pages = 0; pages < redate_pages_max && txn.ok() && !progress.next_key.empty(); ++pages) {
    if (progress.next_key.front() == key::schedule_family)
      redate_schedules(txn, progress);
    else
      redate_queues(txn, progress);
  }
}

} // namespace burrow::queue
