// The part of the dispatcher that finds this node's queue actors, and deals with their end.
#include "actors/gateway/router/dispatcher_state.hpp"

#include <caf/send.hpp>

#include <algorithm>

namespace burrow {
namespace {

constexpr unsigned tries_max = 5;

} // namespace

dispatcher_state::known_queue& dispatcher_state::queue_named(const queue_ref& name, shard_id partition) {
  auto at = queues_.find(partition_name_view{name, partition});
  if (at == queues_.end()) {
    used_.push_front({name, partition});
    at = queues_.try_emplace(used_.front()).first;
    at->second.name = used_.front();
    at->second.used = used_.begin();
    if (partition.value != 0) at->second.shard = partition;
  } else if (at->second.used != used_.begin()) {
    used_.splice(used_.begin(), used_, at->second.used);
  }
  return at->second;
}

/// The home has one entry, whether or not an operation names its shard.
dispatcher_state::known_queue& dispatcher_state::queue_of(const operation& what) {
  auto& home = queue_named(what.queue, {});
  return what.shard.value == 0 || what.shard == shard_of(home) ? home : queue_named(what.queue, what.shard);
}

void dispatcher_state::drop_old_queues() {
  auto at = used_.end();
  for (std::size_t looked = 0; looked < 64 && at != used_.begin() && queues_.size() > options_.queues_max; ++looked) {
    --at;
    const auto q = queues_.find(*at);
    if (q->second.under_way > 0 || !q->second.waiting.empty()) continue;
    if (q->second.handle) {
      self_->demonitor(q->second.handle);
      by_address_.erase(q->second.handle.address());
    }
    queues_.erase(q);
    at = used_.erase(at);
  }
}

void dispatcher_state::on_resolved(const resolved& what) {
  const auto at = queues_.find(partition_name_view{what.queue, what.shard});
  if (at == queues_.end() || at->second.handle) return;
  auto& q = at->second;
  const auto waiting = std::exchange(q.waiting, {});
  if (what.handle.ok()) {
    q.handle = what.handle.value();
    by_address_[q.handle.address()] = q.name;
    self_->monitor(q.handle);
  }
  for (const auto number : waiting) {
    const auto r = requests_.find(number);
    if (r == requests_.end()) continue;
    if (r->second.withdrawn || !what.handle.ok()) {
      auto node = requests_.extract(r);
      end(std::move(node.mapped()), failed_result(what.handle.ok() ? error{errc::timed_out} : what.handle.error()));
    } else {
      self_->send(q.handle, submit{number, r->second.what, caf::actor_cast<caf::actor>(self_)});
    }
  }
}

void dispatcher_state::on_completed(const completed& what) {
  for (const auto& [number, outcome] : what.items) {
    if (may_lead_elsewhere() && send_again(number, *outcome, {})) continue;
    auto node = requests_.extract(number);
    if (!node.empty()) count_vote(node.mapped());
    if (!node.empty()) end(std::move(node.mapped()), outcome);
  }
}

void dispatcher_state::on_down(const caf::down_msg& down) {
  if (const auto at = by_address_.find(down.source); at != by_address_.end()) {
    const auto q = queues_.find(at->second);
    by_address_.erase(at);
    if (q != queues_.end()) queue_lost(q->second, down.reason == caf::exit_reason::normal);
    return;
  }
  // A replica actor: its successor has another handle, which the next tick asks for.
  for (auto& [number, q] : questions_) q.sent = q.sent && q.elsewhere;
  forget_replicas();
}

void dispatcher_state::queue_lost(known_queue& q, bool passivated) {
  q.handle = nullptr;
  std::vector<std::uint64_t> numbers;
  if (q.under_way > 0) {
    for (const auto& [number, r] : requests_)
      if (r.queue == &q && is_under_way_here(r)) numbers.push_back(number);
  }
  std::sort(numbers.begin(), numbers.end()); // in the order in which they came
  for (const auto number : numbers) {
    const auto at = requests_.find(number);
    auto& r = at->second;
    // A passivated actor had begun none of it.
    const bool once_more = (passivated || may_repeat(*r.what)) && ++r.tries <= tries_max && !r.withdrawn;
    if (once_more) {
      if (!passivated) mark_unsure(r);
      --q.under_way;
      place(number, r);
    } else {
      auto node = requests_.extract(at);
      const bool unchanged = passivated || is_read(*node.mapped().what);
      end(std::move(node.mapped()), failed_result(unchanged ? errc::unavailable : errc::unknown_outcome));
    }
  }
  // Forgotten, or a dispatcher would remember every queue that was ever used; the next request resolves it anew.
  if (q.under_way > 0) return;
  used_.erase(q.used);
  queues_.erase(partition_name{q.name});
}

} // namespace burrow
