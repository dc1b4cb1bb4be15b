#include "cluster/routing/operation_rules.hpp"

#include "cluster/routing/operation_traits.hpp"

namespace burrow {

bool is_read(const operation& op) {
  const auto kind = queue::kind_of(op.what);
  return kind.access == queue::access_mode::reads && kind.scope == queue::operation_scope::on_queue;
}

bool is_claim(const operation& op) {
  const auto* const take = std::get_if<queue::take>(&op.what);
  return take != nullptr && take->action == queue::take_action::claim;
}

bool is_job_lookup(const operation& op) { return std::holds_alternative<queue::get_jobs>(op.what); }

bool is_claim_note(const operation& op) {
  const auto* const take = std::get_if<queue::take>(&op.what);
  return take != nullptr && take->step > 0; // other steps are numbered only by the queue actor
}

bool is_repeatable_command(const operation& op) {
  return op.retry_id.gateway != 0 || std::holds_alternative<queue::unclaim>(op.what);
}

bool has_no_effect_if_empty(const operation& op) {
  // No look finds the reply to an earlier copy.
  return std::holds_alternative<queue::take>(op.what) && !op.retry_id.again && !is_claim_note(op);
}

operation_result empty_result(const operation& op, bool queue_exists) {
  operation_result out;
  if (std::holds_alternative<queue::take>(op.what))
    out.what.emplace<queue::take_reply>().queue_exists = queue_exists;
  else if (std::holds_alternative<queue::look>(op.what))
    out.what.emplace<queue::look_answer>().queue_exists = queue_exists;
  else if (is_job_lookup(op))
    out.what.emplace<queue::jobs_answer>();
  else
    out.what.emplace<queue::messages_answer>().queue_exists = queue_exists;
  return out;
}

std::span<const queue::message> messages_in(const operation_result& outcome) {
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome.what)) return taken->items;
  if (const auto* const listed = std::get_if<queue::messages_answer>(&outcome.what)) return listed->items;
  const auto* const one = std::get_if<queue::message_answer>(&outcome.what);
  if (one != nullptr && one->item) return {&*one->item, 1};
  return {};
}

} // namespace burrow
