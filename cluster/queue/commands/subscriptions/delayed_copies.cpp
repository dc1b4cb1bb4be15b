#include "cluster/queue/commands/subscriptions/delayed_copies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/arrivals/caveats.hpp"
#include "cluster/queue/commands/reschedule.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

struct copy_search {
  std::optional<held> copy{};
  bool gave_up = false; ///< it may be among the messages that were not examined
};

bool is_untried_copy(const work& txn, const held& loaded, const message& original) {
  const message& copy = loaded.item();
  return copy.claims_total == 0 && !copy.claimed && !copy.is_gone(txn.now()) && !loaded.now.lined &&
         copy.attributes.original_id == original.shown_id();
}

copy_search search_entry(work& txn, const queue_state& delivery, const message& original) {
  // A replacement from before version_0_10 has no copies_from. Only its body names its entry.
  const place known = std::max(original.place, original.notes.copies_from);
  const place from = std::max(known, place{original.body.index.value << work::number_bits});
  const place next_entry{((from.value >> work::number_bits) + 1) << work::number_bits};
  const bool is_first = from == known;
  auto page = txn.state().scan({.from = key::message(delivery.record.number, from),
                                .to = key::message(delivery.record.number, next_entry),
                                .order = direction::ascending,
                                .items_max = is_first ? 1 : limits::batch_entries_max});
  for (auto& [stored_key, bytes] : page.items) {
    held loaded = hold(delivery.record, {key::last_number(stored_key)}, std::move(bytes)).value();
    const body_ref& body = loaded.item().body;
    if (body.index == original.body.index && body.n == original.body.n && is_untried_copy(txn, loaded, original))
      return {std::move(loaded)};
  }
  return {.gave_up = !is_first && !page.complete};
}

/// Examines the restored messages whose ids follow `from` within its millisecond.
copy_search search_ids(work& txn, const queue_state& delivery, const message& original, const message_id& from,
                       std::size_t examined_max) {
  const auto page = txn.state().scan({.from = key::id(delivery.record.number, from),
                                      .to = key::id(delivery.record.number, {from.high + 1, 0}),
                                      .order = direction::ascending,
                                      .items_max = examined_max});
  for (const auto& [stored_key, places] : page.items) {
    auto loaded = read(txn, delivery, decode_places(places).front());
    if (loaded && loaded->item().created == original.created && loaded->item().body.hash == original.body.hash &&
        is_untried_copy(txn, *loaded, original))
      return {std::move(loaded)};
  }
  return {.gave_up = !page.complete};
}

copy_search search(work& txn, const queue_state& delivery, const message& original) {
  if (!delivery.exists()) return {};
  copy_search found = search_entry(txn, delivery, original);
  const bool was_moved = original.id.number() != original.place.value;
  if (found.copy || found.gave_up || !was_moved) return found;
  found = search_ids(txn, delivery, original, original.id, 1);
  if (found.copy) return found;
  // A replacement is newer than its id.
  const auto first_of_its_time = message_id::make(original.created.ms, original.id.shard(), 0);
  return search_ids(txn, delivery, original, first_of_its_time, limits::batch_entries_max);
}

} // namespace

bool delayed_copies::find(work& txn, const queue_state& source, const message& original) {
  const auto is_live = [&](const subscriber& one) { return !one.has_expired(txn.now()); };
  if (!is_waiting_for_delay(original, txn.now()) || std::ranges::none_of(source.record.fanout.subscribers, is_live))
    return true;
  has_others_ = txn.version() < version_0_10;
  if (has_others_) return true;
  const auto delivery_queues = open_delivery_queues(txn, source);
  // The command's share of the entry does not count them.
  bool is_paid = false;
  txn.with_drop_allowance([&] { is_paid = txn.spend(delivery_queues.size()); });
  if (!is_paid) return false;
  for (queue_state* const delivery : delivery_queues) {
    const bool is_for_queue = delivery->record.fanout.target.has_value();
    copy_search found = is_for_queue ? copy_search{} : search(txn, *delivery, original);
    if (is_for_queue || found.gave_up) has_others_ = true;
    if (found.copy) found_.push_back({delivery, std::move(*found.copy)});
  }
  return txn.ok();
}

void delayed_copies::cancel(work& txn) {
  for (auto& [delivery, loaded] : found_)
    if (txn.ok()) remove_message(txn, *delivery, loaded, removal_reason::deleted);
}

void delayed_copies::reschedule(work& txn, instant due) {
  for (auto& [delivery, loaded] : found_) {
    if (!txn.ok()) return;
    const errc problem = queue::reschedule(txn, *delivery, loaded, due, {});
    BURROW_ASSERT(problem == errc::ok);
  }
}

void note_next_copies(work& txn, message& replacement) {
  if (replacement.hidden_until > txn.now() && txn.version() >= version_0_10)
    replacement.notes.copies_from = txn.next_place();
}

} // namespace burrow::queue
