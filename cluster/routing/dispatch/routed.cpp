// Connects the dispatcher to the router of partitioned queues. A routed request waits in `routed_`. Each of its parts
// is an ordinary request, with its own retry id, leader search and body fetch.
#include "cluster/base/assert.hpp"
#include "cluster/routing/dispatch/dispatcher.hpp"
#include "cluster/routing/job.hpp"
#include "cluster/routing/operation_rules.hpp"

#include <algorithm>
#include <utility>

namespace burrow::dispatching {
namespace {

bool took_messages(const operation_result& outcome) {
  const auto* const taken = std::get_if<queue::take_reply>(&outcome.what);
  return taken != nullptr && taken->count > 0;
}

} // namespace

void dispatcher::add_routed(request_number number, operation_ptr op, requester client) {
  has_routed_ = true;
  if (op->waiter_slot) effects_.emplace_back(reserve_stream_slot{number, op});
  routed_.emplace(number, routed_request{std::move(op), std::move(client)});
}

/// Passes a request that went directly to the queue's home to the router, as its first part. If that is not possible,
/// it replaces a layout_mismatch by an error.
void dispatcher::on_layout_news(request& r, result_ptr& outcome) {
  const auto* const mismatch = std::get_if<queue::layout_mismatch>(&outcome->what);
  // The lost attempt might still arrive and run: once the shard has caught up or, with revision 0, once the queue is
  // deleted. The router's attempt would have another retry id. A deleted queue has nothing for a poll to claim.
  const bool runs_at_tombstone = r.op->layout_revision == 0 && r.op->retry_id.gateway != 0 && !r.is_poll;
  if (r.is_unsure && mismatch != nullptr && (mismatch->problem == errc::behind || runs_at_tombstone)) {
    outcome = partitioning::failure(errc::unknown_outcome);
  } else if (r.result_for == recipient::client && r.op->shard.value == 0) {
    if (r.op->wait > duration{0}) r.op->wait = std::max(duration{0}, r.held_until - now_);
    add_routed(r.number, r.op, std::move(r.client));
    r.result_for = recipient::router;
    r.parent = router_.adopt(r.number, r.op, now_);
  } else if (r.result_for != recipient::router && mismatch != nullptr) {
    outcome = partitioning::failure({errc::busy, "The queue's partitions have changed. Retry the request."});
  }
}

void dispatcher::reject_waiter(request_number number) {
  const auto found = routed_.find(number);
  if (found == routed_.end()) return;
  found->second.is_rejected = true;
  router_.withdraw(number, now_);
}

void dispatcher::run_router() {
  for (const auto& next : router_.take_effects()) std::visit([this](const auto& one) { carry_out(one); }, next);
  for (const auto& next : publisher_.take_effects()) std::visit([this](const auto& one) { carry_out(one); }, next);
}

void dispatcher::carry_out(const partitioning::send_part& part) {
  operation& op = *part.what;
  BURROW_ASSERT(op.shard.value != 0);
  // Withdrawing a part marks its client as gone, while the request may go on.
  if (is_read(op)) op.client = op.wait > duration{0} ? std::make_shared<client_presence>() : nullptr;
  if (is_draining_) op.wait = duration{0};
  request& r = add(++last_number_, part.what, recipient::router);
  r.parent = part.part;
  r.is_undone_if_unknown = part.is_undone_if_unknown;
  const bool is_new = parts_.emplace(part.part, r.number).second;
  BURROW_ASSERT(is_new);
  launch(r);
}

void dispatcher::carry_out(const partitioning::withdraw_part& part) {
  const auto number = parts_.extract(part.part);
  if (number.empty()) return;
  request& r = requests_.at(number.mapped());
  auto outcome = is_read(*r.op) ? partitioning::failure(errc::timed_out) : empty_result_of(r);
  r.result_for = recipient::none;
  stop(r);
  router_.completed(part.part, std::move(outcome), now_);
}

void dispatcher::carry_out(const partitioning::hold_request& held) {
  const routed_request& r = routed_.at(held.request);
  if (!r.is_withdrawn && !r.is_rejected) effects_.emplace_back(hold_request{held.request, r.op});
}

void dispatcher::carry_out(const partitioning::finish_request& finished) {
  auto node = routed_.extract(finished.request);
  BURROW_ASSERT(!node.empty());
  routed_request& r = node.mapped();
  result_ptr outcome = finished.outcome;
  if (r.is_withdrawn) undo_claims(*r.op, *outcome);
  if (r.is_rejected && !took_messages(*outcome)) outcome = partitioning::failure(errc::too_many_waiters);
  respond({finished.request, std::move(r.client), std::move(outcome), r.op}, r.is_withdrawn ? nullptr : r.op);
}

} // namespace burrow::dispatching
