// The search for a leader on other nodes. A node that does not lead has done nothing, so the search may always go on.
// An operation whose outcome is unknown is resent only if may_resend() allows it.
#include "cluster/base/assert.hpp"
#include "cluster/routing/dispatch/dispatcher.hpp"
#include "cluster/routing/job.hpp"
#include "cluster/routing/operation_rules.hpp"
#include "cluster/routing/operation_traits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::dispatching {
namespace {

constexpr duration resume_interval{10}, pause_min{20}, pause_max{100}, wake_interval{50}, relay_interval{100};
/// A request that comes back after so long had found its leader, so a new search begins.
constexpr duration settled_after{1'000};

/// The first attempt is immediate, because the last response may have named the leader.
duration pause_before(unsigned attempt) {
  return attempt <= 1 ? duration{0} : std::min<duration>(pause_min * (1U << std::min(attempt - 2, 8U)), pause_max);
}

/// A partition serves the takes and watches of its own zone first (cluster/routing/watch_rule.hpp).
bool is_demand_on_partition(const operation& op) {
  return op.layout_revision != 0 &&
         (std::holds_alternative<queue::take>(op.what) || std::holds_alternative<queue::look>(op.what));
}

errc code_of(const operation_result& outcome) {
  return outcome.failed() != nullptr ? outcome.failed()->code : errc::ok;
}

} // namespace

// ---- where to send --------------------------------------------------------------------------------------------------

/// A node with a replica knows as much as the others that have one, as long as it hears them.
node_id dispatcher::first_choice(shard_id shard, const search& leader) const {
  const node_id known = node_.known_leader(shard);
  return known.value != 0 || node_.holds_replica(shard) ? known : node_.another_holder(shard, {}, leader.attempts);
}

void dispatcher::forward(request& r) {
  node_id to = std::exchange(r.named_leader, {});
  if (to.value == 0) to = first_choice(r.queue->shard, r.leader);
  if (r.from.hops >= limits::forward_hops_max || !forward_to(r, to, false)) relay_or_pause(r, to);
}

bool dispatcher::forward_to(request& r, node_id to, bool is_relay) {
  if (to.value == 0 || to == options_.self || to == r.from.sender) return false;
  operation& op = *r.op;
  const shard_id shard = r.queue->shard;
  if (r.from.hops == 0) op.by_ref_above = r.needs_all_bodies ? 0 : node_.by_ref_above(op, shard, to);
  if (r.from.hops == 0 && is_demand_on_partition(op)) op.from_zone = options_.router.zone;
  r.at = stage::remote;
  r.sent_at = now_;
  r.leader.sent_to = to;
  r.leader.is_relayed = is_relay;
  const bool is_watch = r.result_for == recipient::router && op.wait > duration{0} && is_read(op) && !is_job_lookup(op);
  effects_.emplace_back(forward_operation{r.number, to, shard, r.from.hops + 1, r.deadline - now_, r.op,
                                          r.leader.attempts > 0, is_watch});
  return true;
}

/// Only the node that the client called uses a relay, or a request would pass through many nodes.
void dispatcher::relay_or_pause(request& r, node_id unreachable) {
  if (r.from.hops == 0 && forward_to(r, choose_relay(r.queue->shard, unreachable), true)) return;
  pause(r, errc::not_leader);
}

/// The network may be cut between this node and the leader alone. But if there is no leader, the others know none
/// either. So one request at a time tries a relay, and the rest follow if it was carried out.
node_id dispatcher::choose_relay(shard_id shard, node_id unreachable) {
  relay_route& relay = relays_[shard];
  if (relay.works && relay.through != unreachable) return relay.through;
  if (relay.tried_at != no_instant && relay.tried_at + relay_interval > now_) return {};
  relay = {node_.another_holder(shard, unreachable, relay.tries), false, now_, relay.tries + 1};
  return relay.through;
}

bool dispatcher::note_relay(shard_id shard, node_id from, errc outcome) {
  const auto relay = relays_.find(shard);
  if (relay == relays_.end() || relay->second.through != from) return false;
  relay->second.works = !is_elsewhere(outcome) && outcome != errc::unknown_outcome;
  return true;
}

// ---- what came of it ------------------------------------------------------------------------------------------------

void dispatcher::send_failed(request_number number, errc why) {
  if (const auto found = calls_.find(number); found != calls_.end()) {
    shard_call& call = found->second;
    if (why != errc::unavailable && call.kind == call_kind::command) return end_call(number, why);
    return call.leader.is_relayed ? pause(call) : relay_or_pause(call, call.leader.sent_to);
  }
  request* const r = find(number);
  if (r == nullptr || r->at != stage::remote) return;
  if (why != errc::unavailable || r->is_withdrawn) return end(*r, partitioning::failure(why));
  if (r->leader.is_relayed) return pause(*r, errc::not_leader);
  relay_or_pause(*r, r->leader.sent_to);
}

void dispatcher::operation_returned(request_number number, const peer_response& response, result_ptr outcome) {
  request* const r = find(number);
  if (r == nullptr || r->at != stage::remote) return;
  // A node that is shutting down has done nothing either, and hands its shards over.
  if (code_of(*outcome) == errc::draining) outcome = partitioning::failure(errc::not_leader);
  const bool is_relayed = note_relay(r->queue->shard, response.from, code_of(*outcome));
  const node_id named_leader = response.leader == response.from ? node_id{} : response.leader;
  if (resend_after(*r, *outcome, named_leader)) return;
  outcome->zone = response.zone;
  if (response.zone != options_.router.zone && !std::holds_alternative<queue::look_answer>(outcome->what))
    ++totals_.crossed_zones;
  // A relay is used because this node cannot reach the leader, so the last resort for bodies must be the relay too.
  end_with_bodies(*r, named_leader.value != 0 && !is_relayed ? named_leader : response.from, std::move(outcome));
}

void dispatcher::peer_lost(node_id peer) {
  for (auto& [shard, relay] : relays_) relay.works = relay.works && relay.through != peer;
}

void dispatcher::call_lost(request_number number) {
  if (const auto found = calls_.find(number); found != calls_.end()) {
    ++totals_.lost;
    return found->second.kind == call_kind::read ? pause(found->second) : end_call(number, errc::unknown_outcome);
  }
  request* const r = find(number);
  if (r == nullptr || r->at != stage::remote) return;
  ++totals_.lost;
  if (!may_resend(*r)) return end(*r, partitioning::failure(errc::unknown_outcome));
  mark_unsure(*r);
  pause(*r, errc::not_leader);
}

// ---- resending ------------------------------------------------------------------------------------------------------

bool dispatcher::may_resend(const request& r) { return is_read(*r.op) || is_repeatable_command(*r.op); }

void dispatcher::mark_unsure(request& r) {
  if (is_read(*r.op)) return;
  r.is_unsure = true;
  r.op->retry_id.again = r.op->retry_id.gateway != 0;
}

bool dispatcher::resend_after(request& r, const operation_result& outcome, node_id named_leader) {
  const errc code = code_of(outcome);
  if (code == errc::ok) return false;
  // The shard closes the numbers of a lane that was silent for a minute, even that of a poll which is still held.
  if (code == errc::session_lost && r.is_poll && !r.is_unsure) {
    give_retry_id(r);
    pause(r, errc::timed_out);
    return true;
  }
  const bool is_lost = code == errc::unknown_outcome && may_resend(r);
  if (!is_lost && !is_elsewhere(code)) return false;
  // If the shard leads here, its queue actor has already tried for longer than the dispatcher would.
  const bool has_tried = r.op->wait == duration{0} && r.sent_at + settled_after <= now_;
  if (named_leader.value == 0 && has_tried && leads_here(r.queue->shard)) return false;
  // Some steps of a call may be done. The queue actor says so by their claims, or by another code.
  if (!outcome.claimed_before.empty()) return false;
  if (is_lost) mark_unsure(r);
  r.named_leader = named_leader;
  pause(r, errc::not_leader);
  return true;
}

/// A forwarded request is returned instead: its sender does the waiting.
void dispatcher::pause(request& r, const error& why_at_last) {
  if (r.op->wait > duration{0} && r.sent_at != no_instant && r.sent_at + settled_after <= now_) r.leader = {};
  r.sent_at = no_instant;
  back_off(r.leader, r.queue->shard);
  if (r.from.hops > 0 || r.is_withdrawn) return end(r, partitioning::failure(why_at_last));
  if (r.has_ended_wait && !r.is_unsure && !is_read(*r.op)) return end(r, empty_result_of(r));
  if (now_ >= std::min(r.leader.gives_up_at, r.deadline)) {
    ++totals_.no_leader;
    return end(r, partitioning::failure(why_at_last));
  }
  r.at = stage::paused;
  paused_.insert(r.number);
  resume_soon();
}

void dispatcher::back_off(search& leader, shard_id shard) {
  if (leader.gives_up_at == no_instant) leader.gives_up_at = now_ + options_.leader_wait;
  leader.resume_at = now_ + pause_before(++leader.attempts);
  instant& woken_at = woken_at_[shard];
  if (woken_at != no_instant && woken_at + wake_interval > now_) return;
  woken_at = now_;
  effects_.emplace_back(wake_shard{shard});
}

void dispatcher::resume_soon() {
  if (resume_at_ == no_instant) resume_at_ = now_ + resume_interval;
}

void dispatcher::resume() {
  resume_at_ = no_instant;
  const std::vector<request_number> numbers(paused_.begin(), paused_.end());
  for (const request_number number : numbers) {
    request* const r = find(number);
    if (r != nullptr && r->leader.resume_at > now_) continue;
    paused_.erase(number);
    if (r == nullptr) continue;
    BURROW_ASSERT(r->at == stage::paused);
    if (r->is_withdrawn)
      end(*r, partitioning::failure(errc::timed_out));
    else
      send(*r);
  }
  if (!paused_.empty()) resume_soon();
  resume_calls();
}

} // namespace burrow::dispatching
