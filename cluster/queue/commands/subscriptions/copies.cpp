#include "cluster/queue/commands/subscriptions/copies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/records/shared_bodies.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// Copies leave the rest of a shard's open moves to dead letters and redrives.
constexpr std::uint64_t moving_copies_max = limits::moves_open_max / 4 * 3;

/// A new message with the body, the attributes and the remaining delay of the original. Its ttl starts
/// when that delay ends, or a long delay would outlast it.
message copy_of(const work& w, const message& original) {
  message copy;
  copy.body = original.body;
  copy.attributes = original.attributes;
  copy.created = w.now();
  copy.dead_letter = original.dead_letter;
  copy.ttl_from = ttl_source::queue;
  if (!original.claimed && original.hidden_until > w.now())
    copy.ttl_restarted = copy.hidden_until = original.hidden_until;
  return copy;
}

held append_copy(work& w, queue_state& q, message copy, std::int64_t fallback_ttl_s) {
  const duration ttl = retention_of(q.record.rules, std::chrono::seconds(fallback_ttl_s));
  copy.expires = ttl.count() == 0 ? no_instant : copy.ttl_start() + ttl;
  ++q.did.inserted;
  held made;
  // append() reads nothing, but can be refused where names look like ids.
  if (q.record.id_like == 0) {
    const errc problem = append(w, q, std::move(copy), made);
    BURROW_ASSERT(problem == errc::ok);
  } else {
    copy.id = message_id::make(w.now().ms, w.shard(), w.number());
    append_moved(w, q, std::move(copy), made);
  }
  return made;
}

bool can_forward(work& w, const queue_record& r) {
  const auto& target = r.fanout.target;
  if (!target || r.rules.pause_take.value_or(false)) return false;
  return target->shard == w.shard() || (w.shard_state().moving < moving_copies_max && has_room(w, target->shard));
}

void append_to_local_target(work& w, const queue_state& q, const message& original) {
  const forward_target& target = q.record.fanout.target.value();
  queue_state& to = w.open({q.ref.tenant, target.queue});
  if (w.ok()) static_cast<void>(append_copy(w, to, copy_of(w, original), target.fallback_ttl_s));
}

void forward_copy(work& w, queue_state& q, const held& h) {
  const forward_target& target = q.record.fanout.target.value();
  ++q.did.deleted;
  if (target.shard == w.shard()) {
    remove_message(w, q, h, removal_reason::moved);
    return append_to_local_target(w, q, h.item());
  }
  moved_message moved;
  moved.to = {q.ref.tenant, target.queue};
  moved.what = copy_of(w, h.item());
  moved.what.id = h.item().id;
  moved.delayed_until = moved.what.hidden_until;
  moved.keeps_ttl_start = moved.delayed_until != no_instant;
  restart_ttl(moved, std::chrono::seconds(target.fallback_ttl_s));
  static_cast<void>(move_on(w, q, h, std::move(moved), target.shard, {}));
}

void give_copy(work& w, queue_state& q, const message& original) {
  const bool passes = !q.exists() && can_forward(w, q.record); // it must not overtake a backlog
  if (!w.ok()) return;
  if (passes && q.record.fanout.target.value().shard == w.shard()) {
    ++q.did.inserted;
    ++q.did.deleted;
    return append_to_local_target(w, q, original);
  }
  const held copy = append_copy(w, q, copy_of(w, original), limits::default_ttl_s);
  if (passes && w.ok()) forward_copy(w, q, copy);
}

} // namespace

std::vector<queue_state*> open_delivery_queues(work& w, const queue_state& source) {
  std::vector<queue_state*> open;
  for (const auto& one : source.record.fanout.subscribers) {
    if (!one.has_expired(w.now()))
      open.push_back(&w.open({source.ref.tenant, delivery_queue_name(source.ref.queue, one.id.text26())}));
  }
  return open;
}

void make_copies(work& w, const std::vector<queue_state*>& delivery_queues, const message& original) {
  share_body(w.state(), original.body, 1 + delivery_queues.size());
  for (queue_state* const q : delivery_queues) give_copy(w, *q, original);
}

bool forward_backlog(work& w, queue_state& q, std::size_t floor) {
  queue_record& r = q.record;
  walk oldest(w, q, {.match_hidden = true, .page = 64});
  if (q.exists() && can_forward(w, r)) w.edit_shard().turn = r.number;
  while (q.exists() && can_forward(w, r) && w.ok()) {
    if (w.budget() <= floor) return false;
    const auto h = oldest.next();
    if (!h) return w.ok() && !oldest.stopped();
    forward_copy(w, q, *h);
    w.edit_shard().turn = {r.number.value + 1}; // the other queues come first next time
    // Nothing is left below, so the next walk need not pass deleted keys.
    advance_first(q, h->item().place);
  }
  return w.ok();
}

} // namespace burrow::queue
