// Counts the requests that wait at this dispatcher, and its watches on other nodes, in the budgets of their accounts.
#include "actors/dispatch/dispatcher_state.hpp"

namespace burrow {

budget_share dispatcher_state::waiter_share(request_number number, const tenant_id& tenant) {
  const auto budget = options_.partitions.budgets->of(tenant);
  // Without its watches a long poll would miss messages until its time runs out.
  const bool can_watch = budget->remote_watches < options_.partitions.remote_watches_max;
  budget_share share{budget, &tenant_budget::waiters, can_watch ? budget->waiters_max : 0};
  if (share.held()) return share;
  if (options_.partitions.metrics) options_.partitions.metrics->refused(refusal::too_many_waiters);
  core_.reject_waiter(number);
  return share;
}

bool dispatcher_state::reserve_watch(request_number number, const tenant_id& tenant) {
  budget_share share{options_.partitions.budgets->of(tenant), &tenant_budget::remote_watches,
                     options_.partitions.remote_watches_max};
  if (!share.held()) return false;
  remote_watches_.insert_or_assign(number, std::move(share));
  return true;
}

void dispatcher_state::carry_out(const dispatching::reserve_stream_slot& effect) {
  budget_share& slot = *effect.op->waiter_slot;
  if (!slot.held()) slot = waiter_share(effect.number, effect.op->queue.tenant);
}

void dispatcher_state::carry_out(const dispatching::hold_request& effect) {
  const operation& op = *effect.op;
  auto share = op.waiter_slot ? budget_share{} : waiter_share(effect.number, op.queue.tenant);
  if (op.waiter_slot || share.held())
    polls_.try_emplace(effect.number, options_.partitions, op.queue, std::move(share));
}

} // namespace burrow
