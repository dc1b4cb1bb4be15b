#include "cluster/queue/commands/subscriptions/delayed_copies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/arrivals/caveats.hpp"
#include "cluster/queue/commands/reschedule.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

std::optional<held> untried_copy_of(work& txn, const queue_state& delivery, const message& original) {
  if (!delivery.exists()) return std::nullopt;
  // A replacement from before version_0_10 has no copies_from. Its body names its entry.
  const place body_entry{original.body.index.value << work::number_bits};
  const place from = std::max({original.place, original.notes.copies_from, body_entry});
  const place next_entry{((from.value >> work::number_bits) + 1) << work::number_bits};
  auto page = txn.state().scan({.from = key::message(delivery.record.number, from),
                                .to = key::message(delivery.record.number, next_entry),
                                .order = direction::ascending,
                                .items_max = 1});
  if (page.items.empty()) return std::nullopt;
  auto& [stored_key, bytes] = page.items.front();
  held loaded = hold(delivery.record, {key::last_number(stored_key)}, std::move(bytes)).value();
  const message& copy = loaded.item();
  const bool is_untried = copy.claims_total == 0 && !copy.claimed && !copy.is_gone(txn.now()) && !loaded.now.lined;
  const bool has_same_body = copy.body.index == original.body.index && copy.body.n == original.body.n;
  if (!is_untried || !has_same_body || copy.attributes.original_id != original.shown_id()) return std::nullopt;
  return loaded;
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
    if (delivery->record.fanout.target)
      has_others_ = true;
    else if (auto copy = untried_copy_of(txn, *delivery, original))
      found_.push_back({delivery, std::move(*copy)});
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
