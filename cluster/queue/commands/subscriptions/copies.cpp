#include "cluster/queue/commands/subscriptions/copies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/arrivals/destination.hpp"
#include "cluster/queue/commands/arrivals/entry.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/subscriptions/upkeep.hpp"
#include "cluster/queue/commands/topics/missing_targets.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/rate_limit.hpp"
#include "cluster/queue/records/shared_bodies.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// A deleted target is tried again after an eighth of the time for which it has been missing, within these limits.
constexpr duration target_retry_min{1000}, target_retry_max{30'000};

/// A new message with the body, the attributes and the remaining delay of the original. Its ttl starts
/// when that delay ends, or a long delay would outlast it.
message copy_of(const work& txn, const message& original) {
  message copy;
  copy.body = original.body;
  copy.attributes = original.attributes;
  copy.created = txn.now();
  copy.dead_letter = original.dead_letter;
  copy.last_error = original.last_error;
  copy.ttl_from = ttl_source::queue;
  const instant due = original.claimed ? original.rerun_at : original.hidden_until;
  if (due > txn.now()) copy.ttl_restarted = copy.hidden_until = due;
  if (due > txn.now()) copy.due_date = original.due_date;
  return copy;
}

/// What is left of the ttl that a stored copy has inherited from its publish.
ttl_choice inherited_ttl(work& txn, const message& copy) {
  if (copy.ttl_from != ttl_source::own || !copy.attributes.topic || txn.version() < version_0_10) return {};
  if (copy.expires == no_instant) return duration{0};
  return std::max(copy.expires - std::max(txn.now(), copy.hidden_until), duration{1});
}

/// `ttl` is inherited. Nothing unless txn.ok().
std::optional<held> store_copy(work& txn, queue_state& queue, const message& original, std::int64_t fallback_ttl_s,
                               const ttl_choice& ttl, bool is_arrival = false) {
  // A new id can be refused where names look like ids, and a copy must not be.
  arrival in{.kind = arrival_kind::copy,
             .item = copy_of(txn, original),
             .keeps_id = queue.record.id_like > 0,
             .fallback_ttl = ttl.value_or(std::chrono::seconds(fallback_ttl_s))};
  const queue_fanout& fanout = queue.record.fanout;
  if (ttl && fanout.is_delivery) { // it always has a default_ttl, which must not take precedence
    in.fallback_ttl.reset();
    in.item.ttl_from = ttl_source::own;
    in.item.expires = ttl->count() == 0 ? no_instant : in.item.ttl_start() + *ttl;
  }
  const bool names_original = fanout.is_delivery && !fanout.target && txn.version() >= version_webhook_controls;
  in.item.attributes.original_id = names_original ? original.shown_id() : std::string();
  if (is_arrival) ++in.item.attributes.copy_hops;
  if (in.keeps_id) in.item.id = message_id::make(txn.now().ms, txn.shard(), txn.number(), marks_ids(txn));
  arrival_outcome out;
  const errc problem = enter_queue(txn, queue, in, out);
  BURROW_ASSERT(problem == errc::ok || !txn.ok());
  return txn.ok() ? std::move(out.stored) : std::nullopt;
}

/// A target on another shard reports its deletion by refusing a copy. One on this shard is looked up beforehand.
void check_local_target(work& txn, queue_state& delivery) {
  const auto& target = delivery.record.fanout.target;
  if (!target || target->shard != txn.shard() || target->retry_at != no_instant ||
      delivery.record.rules.pause_take.value_or(false) || txn.version() < version_arrivals)
    return;
  const queue_state& queue = txn.open({delivery.ref.tenant, target->queue});
  if (!txn.ok()) return;
  const bool is_missing =
      target->skips_missing ? !exists_for_copies(txn, queue) : refuse_copy(txn, queue, arrival_kind::copy);
  note_delivery(txn, delivery, is_missing);
}

bool has_room_for_copy(work& txn, const queue_state& delivery, shard_id to) {
  return to == txn.shard() || has_room(txn, delivery.ref.tenant, to, arrival_kind::copy);
}

bool can_forward(work& txn, const queue_state& delivery) {
  const queue_record& record = delivery.record;
  const auto& target = record.fanout.target;
  if (!target || record.rules.pause_take.value_or(false) || target->retry_at != no_instant) return false;
  // A missing target is tried with one copy at a time.
  if (target->missing_since != no_instant && !target->skips_missing && record.moves.moving > 0) return false;
  return rate_allowance(record, txn.now()) > 0 && has_room_for_copy(txn, delivery, target->shard);
}

/// Forwarding a copy counts as taking it.
void count_forwarded(const work& txn, queue_state& delivery) {
  ++delivery.did.deleted;
  ++delivery.did.finished;
  if (!delivery.record.rules.has_rate()) return;
  spend_rate(delivery.record, 1, txn.now());
  delivery.changed = true;
}

/// Lets a backlog wait until the rate allows its next copy.
void wait_for_rate(const work& txn, queue_state& delivery) {
  auto& target = delivery.record.fanout.target;
  if (!target || target->retry_at != no_instant || !delivery.exists() || rate_allowance(delivery.record, txn.now()) > 0)
    return;
  target->retry_at = txn.now() + rate_wait(delivery.record, txn.now());
  delivery.changed = true;
}

/// Nothing if there is no room to move to the partition of this message. `item` has the group of the copy.
std::optional<move_route> route_of_copy(work& txn, const queue_state& delivery, const message& item) {
  const forward_target& target = delivery.record.fanout.target.value();
  message unnamed; // the name of the original is not the copy's key
  unnamed.id = item.id;
  unnamed.attributes.group = item.attributes.group;
  const auto route = route_move(txn, {delivery.ref.tenant, target.queue}, target.shard, unnamed, arrival_kind::copy);
  return has_room_for_copy(txn, delivery, route.shard) && txn.ok() ? std::optional(route) : std::nullopt;
}

void store_in_local_target(work& txn, const queue_state& delivery, const message& original, const ttl_choice& ttl) {
  const forward_target& target = delivery.record.fanout.target.value();
  queue_state& queue = txn.open({delivery.ref.tenant, target.queue});
  if (txn.ok()) static_cast<void>(store_copy(txn, queue, original, target.fallback_ttl_s, ttl));
}

/// `is_new`: this entry has created the copy.
void forward_copy(work& txn, queue_state& delivery, const held& copy, const move_route& route, bool is_new) {
  const forward_target& target = delivery.record.fanout.target.value();
  const message& item = copy.item();
  count_forwarded(txn, delivery);
  remove_message(txn, delivery, copy, removal_reason::moved);
  const ttl_choice ttl = inherited_ttl(txn, item);
  if (route.shard == txn.shard()) return store_in_local_target(txn, delivery, item, ttl);
  moved_message moved;
  moved.to = {delivery.ref.tenant, target.queue};
  moved.what = copy_of(txn, item);
  moved.what.id = item.id;
  moved.delayed_until = moved.what.hidden_until;
  moved.keeps_ttl_start = moved.delayed_until != no_instant;
  restart_ttl(moved, ttl.value_or(std::chrono::seconds(target.fallback_ttl_s)));
  moved.needs_queue = moved.is_copy = target.skips_missing;
  const bool needs_original =
      txn.version() >= version_arrivals && (!is_new || item.id.number() != item.place.value || moved.needs_queue);
  static_cast<void>(depart(txn, delivery, std::move(moved), needs_original ? &item : nullptr, route, {}));
}

/// An insert has not paid for the copies that such a target makes, so it leaves its own copy to forward_backlog().
bool local_target_copies_arrivals(work& txn, const queue_state& delivery) {
  const queue_state& target = txn.open({delivery.ref.tenant, delivery.record.fanout.target.value().queue});
  return std::ranges::any_of(target.record.fanout.subscribers, &subscriber::copies_arrivals);
}

} // namespace

void give_copy(work& txn, queue_state& delivery, const message& original, const ttl_choice& ttl) {
  std::optional<move_route> route;
  if (!delivery.exists()) { // it must not overtake a backlog
    check_local_target(txn, delivery);
    if (can_forward(txn, delivery)) route = route_of_copy(txn, delivery, original);
  }
  if (route && route->shard == txn.shard() && is_target_missing_here(txn, delivery) && txn.ok()) {
    if (delivery.record.fanout.target.value().dead_letter.empty()) return drop_undeliverable(txn, delivery, original);
    route.reset(); // the insert has not paid for a dead letter, so forward_backlog() creates it
  }
  if (route && route->shard == txn.shard() && local_target_copies_arrivals(txn, delivery)) route.reset();
  if (!txn.ok()) return;
  if (route && route->shard == txn.shard()) {
    ++delivery.did.inserted;
    count_forwarded(txn, delivery);
    return store_in_local_target(txn, delivery, original, ttl);
  }
  const auto copy = store_copy(txn, delivery, original, limits::default_ttl_s, ttl);
  if (route && copy) forward_copy(txn, delivery, *copy, *route, true);
  if (txn.ok()) trim_backlog(txn, delivery);
}

std::vector<queue_state*> open_delivery_queues(work& w, const queue_state& source) {
  std::vector<queue_state*> open;
  for (const auto& one : source.record.fanout.subscribers) {
    if (!one.has_expired(w.now()))
      open.push_back(&w.open({source.ref.tenant, delivery_queue_name(source.ref.queue, one.id.text26())}));
  }
  return open;
}

std::vector<queue_state*> open_arrival_queues(work& txn, const queue_state& source) {
  std::vector<queue_state*> open;
  for (const auto& one : source.record.fanout.subscribers) {
    if (one.copies_arrivals && !one.has_expired(txn.now()))
      open.push_back(&txn.open({source.ref.tenant, delivery_queue_name(source.ref.queue, one.id.text26())}));
  }
  return open;
}

void copy_arrival(work& txn, const std::vector<queue_state*>& delivery_queues, const message& original,
                  bool was_shared) {
  if (!was_shared) share_body(txn.state(), original.body, 1);
  for (queue_state* const delivery : delivery_queues) {
    if (!txn.ok()) return;
    if (original.attributes.copy_hops >= copy_hops_max) {
      note_discard(txn, *delivery, discard_reason::dropped, original);
      continue;
    }
    add_holder(txn.state(), original.body);
    if (txn.ok()) static_cast<void>(store_copy(txn, *delivery, original, limits::default_ttl_s, {}, true));
  }
}

void make_copies(work& w, const std::vector<queue_state*>& delivery_queues, const message& original) {
  share_body(w.state(), original.body, 1 + delivery_queues.size());
  for (queue_state* const q : delivery_queues) give_copy(w, *q, original);
}

bool forward_backlog(work& txn, queue_state& delivery, std::size_t floor) {
  const queue_number number = delivery.record.number;
  walk oldest(txn, delivery, {.match_hidden = true, .page = 64});
  if (delivery.exists()) check_local_target(txn, delivery);
  if (delivery.exists() && can_forward(txn, delivery)) txn.edit_shard().turn = number;
  while (delivery.exists() && can_forward(txn, delivery) && txn.ok()) {
    if (txn.budget() <= floor) return false;
    const auto copy = oldest.next();
    if (!copy) return txn.ok() && !oldest.stopped();
    const auto route = route_of_copy(txn, delivery, copy->item());
    if (!route) break;
    if (route->shard != txn.shard() || !is_target_missing_here(txn, delivery))
      forward_copy(txn, delivery, *copy, *route, false);
    else if (!divert_stored_copy(txn, delivery, *copy))
      break;
    txn.edit_shard().turn = {number.value + 1}; // the other queues come first next time
    advance_first(delivery, copy->item().place);
  }
  wait_for_rate(txn, delivery);
  return txn.ok();
}

void note_delivery(const work& txn, queue_state& delivery, bool is_refused) {
  forward_target& target = delivery.record.fanout.target.value();
  if (!is_refused && target.missing_since == no_instant) return;
  delivery.changed = true;
  if (!is_refused) {
    target.missing_since = target.last_refused = target.retry_at = no_instant;
    return;
  }
  if (target.missing_since == no_instant) target.missing_since = txn.now();
  target.last_refused = txn.now();
  if (target.skips_missing) return;
  target.retry_at = txn.now() + std::clamp((txn.now() - target.missing_since) / 8, target_retry_min, target_retry_max);
}

} // namespace burrow::queue
