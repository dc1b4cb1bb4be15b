#include "actors/gateway/server/connection/resubmission.hpp"

#include <utility>

namespace burrow {
namespace {

/// Passes a redrive from the queue to the node, or back. Returns true if `what` is to be submitted again:
/// to the node if `part` is set, and otherwise to the queue.
bool continue_task_request(std::shared_ptr<operation>& what, std::shared_ptr<partial_redrive>& part,
                           const operation_result& outcome) {
  if (part) {
    if (!part->planned) return false;
    what = std::move(part->planned);
    part.reset();
    return true;
  }
  const auto* const reply = std::get_if<queue::task_reply>(&outcome.what);
  if (reply == nullptr || reply->problem != errc::partitioned) return false;
  part = std::make_shared<partial_redrive>();
  return true;
}

bool left_visible_messages(const preceding_operation& preceding) {
  const auto* const reply = preceding.outcome ? std::get_if<queue::targets_reply>(&preceding.outcome->what) : nullptr;
  return reply != nullptr && reply->visible_left;
}

/// A claim is submitted together with the acknowledgement that precedes it. In a partitioned queue, or while the leader
/// changes, it may have looked for messages before that made one visible, unblocked their group or made room under
/// max_claimed.
bool repeat_early_claim(plan& current, const operation_result& outcome) {
  const auto* const taken = std::get_if<queue::take_reply>(&outcome.what);
  if (taken == nullptr || !current.preceding) return false;
  if (!outcome.cursor && !left_visible_messages(*current.preceding)) return false;
  if (taken->problem != errc::ok || taken->replayed || !taken->items.empty() || current.operation->wait.count() > 0)
    return false;
  if (std::exchange(current.preceding->has_repeated_main, true)) return false;
  current.operation = std::make_shared<operation>(*current.operation);
  current.operation->retry_id = {};
  return true;
}

} // namespace

bool prepare_resubmission(plan& current, operation_result& outcome, bool node_runs_tasks) {
  return repeat_early_claim(current, outcome) ||
         (node_runs_tasks && continue_task_request(current.operation, current.redrive, outcome));
}

} // namespace burrow
