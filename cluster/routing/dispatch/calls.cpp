// Calls go straight to the replica that leads a shard: lists of its queues, moves, and the node's own reads and
// commands. The caller keeps their contents and results. A read is always resent. A command is resent only if it
// certainly did not run.
#include "cluster/routing/dispatch/dispatcher.hpp"

#include <algorithm>

namespace burrow::dispatching {

request_number dispatcher::start_call(shard_id shard, call_kind kind) {
  const request_number number = ++last_number_;
  send(calls_.emplace(number, shard_call{number, shard, kind, now_ + options_.patience}).first->second);
  sweep_soon();
  return number;
}

void dispatcher::send(shard_call& call) {
  if (leads_here(call.shard)) {
    call.at = stage::here;
    effects_.emplace_back(call_here{call.number, call.shard});
  } else if (call.leader.resume_at <= now_) {
    const node_id to = first_choice(call.shard, call.leader);
    if (!forward_to(call, to, false)) relay_or_pause(call, to);
  }
}

bool dispatcher::forward_to(shard_call& call, node_id to, bool is_relay) {
  if (to.value == 0 || to == options_.self) return false;
  call.at = stage::remote;
  call.leader.sent_to = to;
  call.leader.is_relayed = is_relay;
  effects_.emplace_back(forward_call{call.number, to, call.shard, std::max(call.deadline - now_, duration{1})});
  return true;
}

void dispatcher::relay_or_pause(shard_call& call, node_id unreachable) {
  if (!forward_to(call, choose_relay(call.shard, unreachable), true)) pause(call);
}

void dispatcher::pause(shard_call& call) {
  call.at = stage::paused;
  back_off(call.leader, call.shard);
  resume_soon();
}

void dispatcher::call_returned(request_number number, node_id from, errc outcome) {
  const auto found = calls_.find(number);
  const bool is_remote = from.value != 0;
  if (found == calls_.end() || found->second.at != (is_remote ? stage::remote : stage::here)) return;
  shard_call& call = found->second;
  if (is_remote && outcome == errc::draining) outcome = errc::not_leader;
  if (is_remote) note_relay(call.shard, from, outcome);
  const bool is_lost_read = outcome == errc::unknown_outcome && call.kind == call_kind::read;
  if (has_peers() && (is_elsewhere(outcome) || is_lost_read)) return pause(call);
  end_call(number, errc::ok);
}

void dispatcher::end_call(request_number number, errc failure) {
  calls_.erase(number);
  effects_.emplace_back(finish_call{number, failure});
}

void dispatcher::call_not_sent(request_number number) {
  if (const auto found = calls_.find(number); found != calls_.end()) found->second.at = stage::paused;
}

void dispatcher::replicas_found() {
  for (auto& [number, call] : calls_)
    if (call.at == stage::paused) send(call);
}

void dispatcher::replica_lost(shard_id shard) {
  for (auto next = calls_.begin(); next != calls_.end();) {
    shard_call& call = (next++)->second;
    if (call.at != stage::here || call.shard != shard) continue;
    call.at = stage::paused;
    if (call.kind == call_kind::command) end_call(call.number, errc::unknown_outcome);
  }
}

void dispatcher::resume_calls() {
  for (auto next = calls_.begin(); next != calls_.end();) {
    shard_call& call = (next++)->second;
    if (call.at != stage::paused || call.leader.gives_up_at == no_instant) continue;
    if (call.leader.gives_up_at <= now_) {
      ++totals_.no_leader;
      end_call(call.number, errc::not_leader);
    } else {
      send(call);
      resume_soon();
    }
  }
}

void dispatcher::sweep_calls() {
  for (auto next = calls_.begin(); next != calls_.end();) {
    const shard_call& call = (next++)->second;
    if (call.deadline > now_) continue;
    if (call.at == stage::remote) effects_.emplace_back(forget_remote{call.number});
    const bool may_have_run = call.kind == call_kind::command && call.at != stage::paused;
    end_call(call.number, may_have_run ? errc::unknown_outcome : errc::timed_out);
  }
  // A replica that was restarted has another actor.
  const auto is_paused = [](const auto& entry) { return entry.second.at == stage::paused; };
  if (std::ranges::any_of(calls_, is_paused)) effects_.emplace_back(find_replicas{});
}

} // namespace burrow::dispatching
