// Sets a dead-letter rule, after following it from queue to queue. Two changes at the same time can still form a loop;
// the machine ends that at the message.
#include "actors/dispatch/steps/steps.hpp"
#include "cluster/identity/access.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>

namespace burrow::dispatch_steps {
namespace {

constexpr unsigned rule_attempts_max = 8;

queue::dead_letter_rule& rule_in(operation& op) {
  return std::get<queue::configure>(op.what).to.values.rules.dead_letter.value();
}

/// `chain` has the target of the rule, and the queues to which its messages would go on.
step check_chain(const queue_ref& source, const std::vector<std::string>& chain, const std::function<step()>& then) {
  const auto refuse = [&](std::string text) {
    text += source.queue;
    for (const auto& name : chain) text += " -> " + name;
    return error{errc::dead_letter_loop, text + "."};
  };
  if (chain.back() == source.queue) return refuse("The dead-letter rules would form a loop: ");
  if (chain.size() > limits::dead_letter_hops_max) return refuse("The chain would be too long: ");
  return with_settings_of({source.tenant, chain.back()}, [=](const queue::settings_answer& found) -> step {
    const auto& rules = found.value.rules;
    if (chain.size() == 1 && rules.is_topic()) return topic_cannot_receive(chain.front());
    if (!rules.dead_letter) return then();
    auto longer = chain;
    longer.push_back(rules.dead_letter->queue);
    return check_chain(source, longer, then);
  });
}

step check_and_store(const step& store, const placement::routing& routing) {
  const queue_ref& source = store.operation->queue;
  auto& rule = rule_in(*store.operation);
  rule.shard = placement::shard_of({source.tenant, rule.queue}, routing);
  return check_chain(source, {rule.queue}, [&source, &rule, store] {
    return check_copy_loops(source, rule.queue, [store] { return store; });
  });
}

/// Copies the fields that the request has left out. False if it needs a stored rule, and there is none.
bool complete_rule(queue::dead_letter_rule& rule, const operation_options& options, const queue::settings& current) {
  const auto& stored = current.rules.dead_letter;
  if (!stored || !identity::matches(options.patterns, stored->queue))
    return (options.rule_kept & (rule_queue | rule_max_claims)) == 0;
  if ((options.rule_kept & rule_queue) != 0) rule.queue = stored->queue;
  if ((options.rule_kept & rule_max_claims) != 0) rule.max_claims = stored->max_claims;
  if ((options.rule_kept & rule_expired) != 0) rule.expired = stored->expired;
  // A rule with another queue is a new one, and does not follow the dialect of the old rule.
  if ((options.rule_kept & rule_behavior) != 0 && rule.queue == stored->queue) {
    rule.resets_claims = stored->resets_claims;
    rule.resets_ttl = stored->resets_ttl;
    rule.fallback_ttl_s = stored->fallback_ttl_s;
  }
  return true;
}

} // namespace

step set_dead_letter_rule(const dispatch_request& request, const placement::routing& routing, unsigned attempt) {
  if (attempt > rule_attempts_max) return error{errc::busy};
  const auto change = std::make_shared<operation>(*request.operation);
  if (request.options.rule_kept == 0) return check_and_store(change, routing);

  const auto retry_if_changed = [&request, &routing, attempt](operation_result& outcome) -> step {
    const auto* const reply = std::get_if<queue::settings_reply>(&outcome.what);
    if (reply == nullptr || reply->problem != errc::etag_mismatch) return std::move(outcome);
    return set_dead_letter_rule(request, routing, attempt + 1);
  };
  return with_settings_of(change->queue, [=, &request, &routing](const queue::settings_answer& current) -> step {
    if (!complete_rule(rule_in(*change), request.options, current.value)) return error{errc::invalid_settings};
    // A whole rule needs no guard, with which the instances of an application that set it at their start would collide.
    if (request.options.rule_kept == rule_behavior) return check_and_store(change, routing);
    auto& revisions = std::get<queue::configure>(change->what).guard.if_match;
    const bool is_conditional = !revisions.empty();
    if (is_conditional && std::ranges::count(revisions, current.revision) == 0)
      return error{errc::etag_mismatch, "The settings have changed since you read them. Read them again and retry."};
    revisions = {current.revision};
    return check_and_store(is_conditional ? step{change} : step{change, retry_if_changed}, routing);
  });
}

} // namespace burrow::dispatch_steps
