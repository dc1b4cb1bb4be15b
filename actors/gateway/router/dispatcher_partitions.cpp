// Connects the dispatcher to the router of partitioned queues (cluster/routing), which makes all decisions. A routed
// request waits in `routed_`. Each of its parts is an ordinary request in `requests_`, with its own retry id, leader
// search and body fetch.
#include "actors/gateway/router/dispatcher_state.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Parts that fail at once may cause further parts. Other messages get their turn after this many rounds.
constexpr unsigned router_rounds_max = 16;

bool took_messages(const operation_result& outcome) {
  const auto* const taken = std::get_if<queue::take_reply>(&outcome.what);
  return taken != nullptr && taken->count > 0;
}

} // namespace

partitioning::router_options dispatcher_state::options_of_router() const {
  partitioning::router_options out;
  out.shards = options_.routing;
  out.zone = leaders_.own_zone();
  out.partitions_max = options_.partitions.partitions_max;
  out.seed = self_->id() + (options_.forward.net ? options_.forward.net->table().self().value : 0);
  return out;
}

/// One millisecond ahead of the clock, because the router takes 0 for "never".
instant dispatcher_state::router_time() const {
  return {std::chrono::duration_cast<duration>(now().time_since_epoch()).count() + 1};
}

// ---- into the router ------------------------------------------------------------------------------------------------

void dispatcher_state::route(std::uint64_t number, std::shared_ptr<operation> what, call_ptr owner, job_ptr job) {
  routed_.emplace(number, routed_request{what, std::move(owner), std::move(job)});
  router_.start(number, std::move(what), router_time());
  claim_stream_slot(number);
  router_used_ = true;
}

void dispatcher_state::adopt(request& r) {
  if (r.what->wait > duration{0})
    r.what->wait = std::max(duration{0}, std::chrono::duration_cast<duration>(r.held_until - now()));
  routed_.emplace(r.number, routed_request{r.what, std::exchange(r.owner, nullptr), std::exchange(r.job, nullptr)});
  r.part = router_.adopt(r.number, r.what, router_time());
  claim_stream_slot(r.number);
  router_used_ = true;
}

void dispatcher_state::on_layout_news(request& r, std::shared_ptr<operation_result>& outcome) {
  const auto* const mismatch = std::get_if<queue::layout_mismatch>(&outcome->what);
  // The lost attempt might still arrive and run: once the shard has caught up or, with revision 0, once the queue is
  // deleted. A new attempt has another retry id. A held claim has none, and comes back when its hide ends.
  const bool runs_at_tombstone = r.what->layout_revision == 0 && r.what->retry_id.gateway != 0;
  if (r.unsure && mismatch != nullptr && (mismatch->problem == errc::behind || runs_at_tombstone)) {
    outcome = failed_result(errc::unknown_outcome);
  } else if (r.part == 0 && r.what->shard.value == 0 && !r.withdrawn) {
    adopt(r);
  } else if (r.part == 0 && mismatch != nullptr) {
    outcome = failed_result({errc::busy, "The queue's partitions have changed. Retry the request."});
  }
}

void dispatcher_state::complete_part(const request& r, std::shared_ptr<operation_result> outcome) {
  parts_.erase(r.part);
  if (may_lead_elsewhere() && r.queue != nullptr) leaders_.note_result(shard_of(*r.queue));
  router_.completed(r.part, std::move(outcome), router_time());
}

void dispatcher_state::withdraw_routed(const call_ptr& what) {
  const auto found = routed_.find(what->number);
  if (found == routed_.end() || found->second.owner != what) return;
  auto& r = found->second;
  if (r.what->client) r.what->client->gone = true;
  r.owner = nullptr;
  r.poll.reset();
  router_.withdraw(what->number, router_time());
}

// ---- waiters --------------------------------------------------------------------------------------------------------

budget_share dispatcher_state::waiter_share(std::uint64_t number, routed_request& r) {
  const auto budget = options_.partitions.budgets->of(r.what->queue.tenant);
  // Without its watches a long poll would miss messages until its time runs out.
  const bool can_watch = budget->remote_watches < options_.partitions.remote_watches_max;
  budget_share share{budget, &tenant_budget::waiters, can_watch ? budget->waiters_max : 0};
  if (share.held()) return share;
  if (options_.partitions.metrics) options_.partitions.metrics->refused(refusal::too_many_waiters);
  r.over_limit = true;
  router_.withdraw(number, router_time());
  return share;
}

void dispatcher_state::claim_stream_slot(std::uint64_t number) {
  auto& r = routed_.at(number);
  if (const auto& slot = r.what->waiter_slot; slot && !slot->held()) *slot = waiter_share(number, r);
}

void dispatcher_state::carry_out(const partitioning::hold_request& effect) {
  const auto found = routed_.find(effect.request);
  if (found == routed_.end() || (!found->second.owner && !found->second.job)) return;
  auto& r = found->second;
  if (r.poll || r.over_limit) return;
  auto share = r.what->waiter_slot ? budget_share{} : waiter_share(effect.request, r);
  if (!r.over_limit) r.poll = std::make_unique<long_poll>(options_.partitions, r.what->queue, std::move(share));
}

// ---- out of the router ----------------------------------------------------------------------------------------------

void dispatcher_state::carry_out(const partitioning::send_part& effect) {
  auto& what = *effect.what;
  // Withdrawing a part marks its client as gone, while the request may go on.
  if (is_read(what)) what.client = what.wait > duration{0} ? std::make_shared<client_presence>() : nullptr;
  if (draining_) what.wait = duration{0};
  std::shared_ptr<budget_share> watch_share;
  if (is_read(what) && what.wait > duration{0} && may_lead_elsewhere() &&
      !options_.forward.net->table().leads_here(what.shard)) {
    watch_share =
        std::make_shared<budget_share>(options_.partitions.budgets->of(what.queue.tenant),
                                       &tenant_budget::remote_watches, options_.partitions.remote_watches_max);
    if (!watch_share->held())
      return router_.completed(effect.part, failed_result(errc::too_many_waiters), router_time());
  }
  const auto number = next_++;
  parts_.emplace(effect.part, number);
  auto& r = requests_[number];
  r.what = effect.what;
  r.part = effect.part;
  r.watch_share = std::move(watch_share);
  launch(number, r);
}

/// The part lives on as a request without an owner, so a claim that it still makes is undone.
void dispatcher_state::carry_out(const partitioning::withdraw_part& effect) {
  const auto number = parts_.extract(effect.part);
  if (number.empty()) return;
  auto& r = requests_.at(number.mapped());
  auto outcome = is_read(*r.what) ? failed_result(errc::timed_out) : nothing_came(*r.what);
  abandon(number.mapped(), r);
  router_.completed(effect.part, std::move(outcome), router_time());
}

void dispatcher_state::carry_out(const partitioning::finish_request& effect) {
  auto node = routed_.extract(effect.request);
  if (node.empty()) return;
  auto& r = node.mapped();
  r.poll.reset();
  auto outcome = effect.outcome;
  if (!r.owner && !r.job) return undo_claims(*outcome, *r.what);
  if (r.over_limit && !took_messages(*outcome)) outcome = failed_result(errc::too_many_waiters);
  if (std::holds_alternative<queue::stats_answer>(outcome->what))
    outcome->waiters += options_.partitions.budgets->long_polls(r.what->queue);
  if (r.owner) return finish(r.owner, std::move(outcome));
  r.job->completed(*this, std::move(outcome));
}

void dispatcher_state::run_router() {
  for (unsigned round = 0; round < router_rounds_max && router_.has_effects(); ++round) {
    for (const auto& effect : router_.take_effects()) std::visit([this](const auto& one) { carry_out(one); }, effect);
  }
  if (router_.has_effects()) deliver_soon();
  report_router_counters();
  const auto deadline = router_.next_deadline();
  if (deadline == no_instant || (!router_timers_.empty() && *router_timers_.begin() <= deadline)) return;
  router_timers_.insert(deadline);
  self_->delayed_send(self_, std::max(duration{0}, deadline - router_time()), dispatcher_route_atom::value);
}

/// Timers fire in the order of their deadlines.
void dispatcher_state::on_router_timer() {
  if (!router_timers_.empty()) router_timers_.erase(router_timers_.begin());
  router_.tick(router_time());
}

void dispatcher_state::report_router_counters() {
  const auto& metrics = options_.partitions.metrics;
  if (!metrics) return;
  const auto& total = router_.counters();
  metrics->partition_events(partition_event::part, total.parts - reported_.parts);
  metrics->partition_events(partition_event::moved, total.moved - reported_.moved);
  metrics->partition_events(partition_event::behind, total.behind - reported_.behind);
  metrics->partition_events(partition_event::own_zone_insert, total.free_local - reported_.free_local);
  metrics->partition_events(partition_event::other_zone_insert, total.free_remote - reported_.free_remote);
  reported_ = total;
}

} // namespace burrow
