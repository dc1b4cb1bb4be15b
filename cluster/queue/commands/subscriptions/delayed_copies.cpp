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
  bool may_remain = false; ///< it may be among the messages that were not examined
};

bool is_waiting_copy(const work& txn, const held& loaded, const message& original) {
  const message& copy = loaded.item();
  return is_waiting_for_delay(copy, txn.now()) && copy.claims_total == 0 && !copy.is_gone(txn.now()) &&
         !loaded.now.lined && copy.attributes.original_id == original.shown_id();
}

/// The messages from this place on that the same log entry has stored.
std::vector<held> read_entry(work& txn, const queue_state& delivery, place from, std::size_t items_max) {
  const place next_entry{((from.value >> work::number_bits) + 1) << work::number_bits};
  auto page = txn.state().scan({.from = key::message(delivery.record.number, from),
                                .to = key::message(delivery.record.number, next_entry),
                                .order = direction::ascending,
                                .items_max = items_max});
  std::vector<held> found;
  for (auto& [stored_key, bytes] : page.items)
    found.push_back(hold(delivery.record, {key::last_number(stored_key)}, std::move(bytes)).value());
  return found;
}

/// The restored messages from this id on that were created in the same millisecond.
std::vector<held> read_restored(work& txn, const queue_state& delivery, const message_id& from, std::size_t items_max) {
  const auto page = txn.state().scan({.from = key::id(delivery.record.number, from),
                                      .to = key::id(delivery.record.number, {from.high + 1, 0}),
                                      .order = direction::ascending,
                                      .items_max = items_max});
  std::vector<held> found;
  for (const auto& [stored_key, places] : page.items)
    if (auto loaded = read(txn, delivery, decode_places(places).front())) found.push_back(std::move(*loaded));
  return found;
}

std::optional<held> copy_of_restored(work& txn, const queue_state& delivery, const message& original) {
  const auto choose = [&](std::vector<held> candidates) -> std::optional<held> {
    for (held& one : candidates)
      if (one.item().created == original.created && one.item().body.hash == original.body.hash &&
          is_waiting_copy(txn, one, original))
        return std::move(one);
    return std::nullopt;
  };
  // The restore of a queue leaves the copy in its place, and that of a tenant keeps its id.
  if (auto copy = choose(read_entry(txn, delivery, {original.id.number()}, 1))) return copy;
  if (auto copy = choose(read_restored(txn, delivery, original.id, 1))) return copy;
  // A replacement is newer than its id.
  const auto first_of_its_time = message_id::make(original.created.ms, original.id.shard(), 0);
  return choose(read_restored(txn, delivery, first_of_its_time, limits::batch_entries_max));
}

copy_search search(work& txn, const queue_state& delivery, const message& original) {
  if (delivery.record.delayed == 0) return {};
  // A replacement from before version_0_10 has no copies_from. Only its body names its entry.
  const place known = std::max(original.place, original.notes.copies_from);
  const place from = std::max(known, place{original.body.index.value << work::number_bits});
  auto candidates = read_entry(txn, delivery, from, from == known ? 1 : limits::batch_entries_max);
  for (held& one : candidates)
    if (one.item().body.index == original.body.index && one.item().body.n == original.body.n)
      return is_waiting_copy(txn, one, original) ? copy_search{std::move(one)} : copy_search{};
  const bool has_moved = original.id.number() != original.place.value;
  if (!has_moved) return {.may_remain = candidates.size() == limits::batch_entries_max};
  auto copy = copy_of_restored(txn, delivery, original);
  return copy ? copy_search{std::move(copy)} : copy_search{.may_remain = true};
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
    if (is_for_queue || found.may_remain) has_others_ = true;
    if (found.copy) found_.push_back({delivery, std::move(*found.copy)});
  }
  return txn.ok();
}

void delayed_copies::cancel(work& txn) {
  for (auto& [delivery, loaded] : found_)
    if (txn.ok()) remove_message(txn, *delivery, loaded, removal_reason::deleted);
}

void delayed_copies::reschedule(work& txn, const message& original) {
  const bool follows_date = original.due_date != no_instant;
  for (auto& [delivery, loaded] : found_) {
    if (!txn.ok()) return;
    const errc problem = queue::reschedule(txn, *delivery, loaded, original.hidden_until, {}, follows_date);
    BURROW_ASSERT(problem == errc::ok);
  }
}

void note_next_copies(work& txn, message& replacement) {
  if (replacement.hidden_until > txn.now() && txn.version() >= version_0_10)
    replacement.notes.copies_from = txn.next_place();
}

} // namespace burrow::queue
