// Reads of a whole shard, such as its list of queues. They change nothing, so they are always resent.
#include "cluster/routing/dispatch/dispatcher.hpp"

#include <algorithm>
#include <utility>

namespace burrow::dispatching {

void dispatcher::start_query(shard_id shard, query_body query, requester to) {
  shard_query added{shard, std::make_shared<const query_body>(std::move(query)), std::move(to),
                    now_ + options_.patience};
  const request_number number = ++last_number_;
  send_query(number, queries_.emplace(number, std::move(added)).first->second);
  sweep_soon();
}

void dispatcher::send_query(request_number number, shard_query& q) {
  if (leads_here(q.shard)) {
    q.at = stage::here;
    effects_.emplace_back(query_here{number, q.shard, q.query});
  } else if (q.leader.resume_at <= now_) {
    const node_id to = first_choice(q.shard, q.leader);
    if (!forward_query_to(number, q, to, false)) relay_or_pause(number, q, to);
  }
}

bool dispatcher::forward_query_to(request_number number, shard_query& q, node_id to, bool is_relay) {
  if (to.value == 0 || to == options_.self) return false;
  q.at = stage::remote;
  q.leader.sent_to = to;
  q.leader.is_relayed = is_relay;
  effects_.emplace_back(forward_query{number, to, q.shard, q.deadline - now_, q.query});
  return true;
}

void dispatcher::relay_or_pause(request_number number, shard_query& q, node_id unreachable) {
  if (!forward_query_to(number, q, choose_relay(q.shard, unreachable), true)) pause(q);
}

void dispatcher::pause(shard_query& q) {
  q.at = stage::paused;
  back_off(q.leader, q.shard);
  resume_soon();
}

void dispatcher::query_returned(request_number number, node_id from, result<queue::answer> outcome) {
  const auto found = queries_.find(number);
  if (found == queries_.end()) return call_lost(number); // an operation got a response of the wrong kind
  const errc code = outcome.ok() ? errc::ok : outcome.code();
  if (from.value != 0) note_relay(found->second.shard, from, code);
  if (has_peers() && is_elsewhere(code)) return pause(found->second);
  end_query(number, std::move(outcome));
}

void dispatcher::end_query(request_number number, result<queue::answer> outcome) {
  auto node = queries_.extract(number);
  effects_.emplace_back(finish_query{std::move(node.mapped().client), node.mapped().shard,
                                     std::make_shared<result<queue::answer>>(std::move(outcome))});
}

void dispatcher::query_not_sent(request_number number) {
  if (const auto found = queries_.find(number); found != queries_.end()) found->second.at = stage::paused;
}

void dispatcher::replicas_found() {
  for (auto& [number, q] : queries_)
    if (q.at == stage::paused) send_query(number, q);
}

void dispatcher::replica_lost() {
  for (auto& [number, q] : queries_)
    if (q.at == stage::here) q.at = stage::paused;
}

void dispatcher::resume_queries() {
  for (auto next = queries_.begin(); next != queries_.end();) {
    auto& [number, q] = *next++;
    if (q.at != stage::paused || q.leader.gives_up_at == no_instant) continue;
    if (q.leader.gives_up_at <= now_) {
      ++totals_.no_leader;
      end_query(number, errc::not_leader);
    } else {
      send_query(number, q);
      resume_soon();
    }
  }
}

void dispatcher::sweep_queries() {
  for (auto next = queries_.begin(); next != queries_.end();) {
    const auto& [number, q] = *next++;
    if (q.deadline > now_) continue;
    if (q.at == stage::remote) effects_.emplace_back(forget_remote{number});
    end_query(number, errc::timed_out);
  }
  // A replica that was restarted has another actor.
  const auto is_paused = [](const auto& entry) { return entry.second.at == stage::paused; };
  if (std::ranges::any_of(queries_, is_paused)) effects_.emplace_back(find_replicas{});
}

} // namespace burrow::dispatching
