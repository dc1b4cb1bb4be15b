#include "actors/dispatch/steps/steps.hpp"

namespace burrow::dispatch_steps {
namespace {

step step_for_operation(const dispatch_request& request, const placement::routing& routing) {
  operation& op = *request.operation;
  if (!request.options.match_meta.empty()) return take_by_meta(request);
  if (const auto* const change = std::get_if<queue::configure>(&op.what); change && change->to.values.rules.dead_letter)
    return set_dead_letter_rule(request, routing);
  if (const auto* const subscribe = std::get_if<queue::subscribe>(&op.what); subscribe && subscribe->options)
    return store_subscription(request, routing);
  if (const auto* const redrive = std::get_if<queue::redrive>(&op.what); redrive && redrive->to)
    return redrive_to_target(request, routing);
  if (auto* const insert = std::get_if<queue::insert>(&op.what))
    for (auto& item : insert->items)
      if (item.origin) item.origin->shard = placement::shard_of({op.queue.tenant, item.origin->queue}, routing);
  if (auto* const outcomes = std::get_if<queue::settle>(&op.what);
      outcomes != nullptr &&
      std::ranges::count(outcomes->targets, queue::job_outcome::reject, &queue::settle_target::outcome) > 0)
    outcomes->dead_letter_shard =
        placement::shard_of({op.queue.tenant, queue::default_dead_letter_queue(op.queue.queue)}, routing);
  return request.operation;
}

} // namespace

step::step(error why)
    : outcome(std::make_shared<operation_result>()) {
  outcome->what = std::move(why);
}

step::step(operation_result&& done)
    : outcome(std::make_shared<operation_result>(std::move(done))) {}

step first_step(const dispatch_request& request, const placement::routing& routing) {
  if (request.options.unless.empty() && !request.options.unless_there) return step_for_operation(request, routing);
  return check_version(request, [&request, &routing] { return step_for_operation(request, routing); });
}

step perform(queue_ref target, operation_body body, step::continuation then) {
  auto op = std::make_shared<operation>();
  op->queue = std::move(target);
  op->what = std::move(body);
  return {std::move(op), std::move(then)};
}

step with_settings_of(queue_ref target, std::function<step(const queue::settings_answer&)> then) {
  return perform(std::move(target), queue::get_settings{}, [next = std::move(then)](operation_result& outcome) -> step {
    if (const auto* const found = std::get_if<queue::settings_answer>(&outcome.what)) return next(*found);
    return std::move(outcome);
  });
}

} // namespace burrow::dispatch_steps
