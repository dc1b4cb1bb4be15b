#include "cluster/queue/commands/topics/missing_targets.hpp"

#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/moves/receiving.hpp"

#include <utility>

namespace burrow::queue {
namespace {

/// While the shard of the dead-letter queue has no room for more moves.
constexpr duration diversion_pause{1000};

struct diversion {
  enum class kind : std::uint8_t { drop, move, wait } action = kind::drop;
  move_route route{};
};

diversion plan_diversion(work& txn, const queue_state& delivery, const message& copy) {
  const forward_target& target = delivery.record.fanout.target.value();
  if (target.dead_letter.empty() || !may_be_dead_lettered(copy)) return {};
  const queue_ref to{delivery.ref.tenant, target.dead_letter};
  const move_route route = route_move(txn, to, target.dead_letter_shard, copy, arrival_kind::dead_letter);
  if (route.shard == txn.shard())
    return {txn.open(to).record.is_existing_queue() ? diversion::kind::move : diversion::kind::drop, route};
  const bool can_move = has_room(txn, to.tenant, route.shard, arrival_kind::dead_letter);
  return {can_move ? diversion::kind::move : diversion::kind::wait, route};
}

/// The copy is in no queue.
void carry_out_diversion(work& txn, queue_state& delivery, const message& copy, const diversion& plan) {
  if (plan.action == diversion::kind::drop) return drop_undeliverable(txn, delivery, copy);
  const forward_target& target = delivery.record.fanout.target.value();
  const auto hops = static_cast<std::uint8_t>((copy.dead_letter ? copy.dead_letter->hops : 0) + 1);
  moved_message moved;
  moved.to = {delivery.ref.tenant, target.dead_letter};
  moved.what = copy;
  moved.what.dead_letter = {delivery.ref.queue, txn.shard(), copy.shown_id(), "queue_missing", 0, txn.now(), hops};
  moved.needs_queue = true;
  restart_ttl(moved, std::chrono::seconds(target.fallback_ttl_s));
  ++delivery.did.dead;
  if (plan.route.shard != txn.shard()) {
    static_cast<void>(depart(txn, delivery, std::move(moved), &copy, plan.route, {}));
    return;
  }
  queue_state& dead_letters = txn.open(moved.to);
  store_moved(txn, dead_letters, std::move(moved), copy.body, arrival_kind::dead_letter);
}

} // namespace

bool exists_for_copies(work& txn, const queue_state& target) {
  return target.record.is_existing_queue() || (target.exists() && txn.version() >= version_0_4);
}

bool is_target_missing_here(work& txn, const queue_state& delivery) {
  const forward_target& target = delivery.record.fanout.target.value();
  return target.skips_missing && !exists_for_copies(txn, txn.open({delivery.ref.tenant, target.queue}));
}

void drop_undeliverable(work& txn, queue_state& delivery, const message& copy) {
  finish_removal(txn, delivery, copy, removal_reason::given_up);
  queue_state& topic = txn.open(source_of(delivery.ref));
  if (!topic.record.rules.is_topic()) return;
  ++topic.record.incarnation.topic.dropped;
  topic.changed = true;
}

bool divert_stored_copy(work& txn, queue_state& delivery, const held& copy) {
  const diversion plan = plan_diversion(txn, delivery, copy.item());
  if (!txn.ok() || plan.action == diversion::kind::wait) return false;
  remove_message(txn, delivery, copy, removal_reason::moved);
  if (txn.ok()) carry_out_diversion(txn, delivery, copy.item(), plan);
  return true;
}

bool divert_refused_move(work& txn, queue_state& source, const leaving_message& refused) {
  auto& target = source.record.fanout.target;
  if (!target || !target->skips_missing || refused.task != 0) return false;
  const message copy = refused.as_returned();
  if (copy.place < source.record.incarnation.purged) return false;
  // If the subscription has got other queues meanwhile, the copy tries those.
  if (refused.moved.to.queue != (refused.is_copy() ? target->queue : target->dead_letter)) return false;
  const diversion plan = refused.is_copy() ? plan_diversion(txn, source, copy) : diversion{};
  if (!txn.ok()) return true;
  if (plan.action == diversion::kind::wait) {
    target->retry_at = txn.now() + diversion_pause;
    return false;
  }
  carry_out_diversion(txn, source, copy, plan);
  return true;
}

} // namespace burrow::queue
