#include "cluster/routing/router.hpp"

#include "cluster/routing/router_state.hpp"

#include <algorithm>
#include <set>

namespace burrow::partitioning {
namespace {

constexpr std::size_t eviction_scan_max = 64;

template <class Items>
bool names_receipt_shard(const Items& items) {
  return std::ranges::any_of(items, [](const auto& item) { return item.guard.receipt_shard.has_value(); });
}

/// Whether the home cannot run the operation as it is, even if the queue has one partition.
bool needs_routing(const operation_body& what) {
  if (const auto* insert = std::get_if<queue::insert>(&what)) return names_receipt_shard(insert->items);
  if (const auto* removal = std::get_if<queue::remove>(&what)) return names_receipt_shard(removal->targets);
  if (const auto* change = std::get_if<queue::change>(&what)) return names_receipt_shard(change->targets);
  if (const auto* settle = std::get_if<queue::settle>(&what)) return names_receipt_shard(settle->targets);
  const auto* configure = std::get_if<queue::configure>(&what);
  return configure != nullptr && configure->to.values.rules.partitions.value_or(1) > 1;
}

request request_of(request_number number, operation_ptr what, instant now) {
  const instant held_until = now + what->wait;
  return {number, std::move(what), held_until};
}

} // namespace

known_queue& router_state::use(const queue_ref& name) {
  if (const auto found = by_name.find(name); found != by_name.end()) {
    queues.splice(queues.begin(), queues, found->second);
  } else {
    forget_idle_queues();
    queues.emplace_front(*this, name);
    by_name.emplace(name, queues.begin());
  }
  return queues.front();
}

void router_state::forget_idle_queues() {
  for (std::size_t n = 0; n < eviction_scan_max && !queues.empty() && queues.size() >= options.layouts_max; ++n) {
    if (queues.back().is_idle()) {
      by_name.erase(queues.back().name());
      queues.pop_back();
    } else {
      queues.splice(queues.begin(), queues, std::prev(queues.end()));
    }
  }
}

void router_state::settle(known_queue& queue) {
  while (!deferred.empty()) {
    const auto call = std::move(deferred.front());
    deferred.pop_front();
    call();
  }
  if (!queue.is_idle() || queue.layout().is_partitioned()) return;
  const auto node = by_name.extract(queue.name());
  queues.erase(node.mapped());
}

router::router(router_options options, const cluster_view& view)
    : state_(std::make_unique<router_state>(std::move(options), view)) {}

router::~router() = default;

bool router::wants(const operation& what) const {
  if (what.shard.value != 0) return false;
  return (!state_->by_name.empty() && state_->by_name.contains(what.queue)) || what.cursor || needs_routing(what.what);
}

void router::start(request_number request, operation_ptr what, instant now) {
  state_->now = now;
  auto& queue = state_->use(what->queue);
  queue.start(request_of(request, std::move(what), now));
  state_->settle(queue);
}

part_number router::adopt(request_number request, operation_ptr what, instant now) {
  state_->now = now;
  auto& queue = state_->use(what->queue);
  return queue.adopt(request_of(request, std::move(what), now));
}

void router::completed(part_number part, result_ptr outcome, instant now) {
  state_->now = now;
  const auto found = state_->parts.find(part);
  if (found == state_->parts.end() || found->second.returned) return;
  auto& queue = *found->second.queue;
  queue.completed(part, std::move(outcome));
  state_->settle(queue);
}

void router::withdraw(request_number request, instant now) {
  state_->now = now;
  const auto found = state_->requests.find(request);
  if (found == state_->requests.end() || std::exchange(found->second.withdrawn, true)) return;
  auto& queue = *found->second.queue;
  const job_ptr owner = found->second.owner;
  owner->withdraw(queue, request);
  state_->settle(queue);
}

void router::drain(instant now) {
  state_->now = now;
  state_->draining = true;
  std::map<queue_ref, std::vector<job_ptr>> jobs;
  std::set<const job*> listed;
  const auto add = [&](const known_queue& queue, const job_ptr& one) {
    if (one && listed.insert(one.get()).second) jobs[queue.name()].push_back(one);
  };
  for (const auto& [number, entry] : state_->requests) add(*entry.queue, entry.owner);
  for (const auto& queue : state_->queues) add(queue, queue.read_job());
  for (const auto& [name, of_queue] : jobs) {
    auto& queue = *state_->by_name.at(name);
    for (const auto& one : of_queue) one->drain(queue);
    state_->settle(queue);
  }
}

void router::tick(instant now) {
  state_->now = now;
  auto& timers = state_->timers;
  // A job that keeps setting a timer in the past must not hold up the caller.
  for (auto left = timers.size(); left > 0 && !timers.empty() && timers.begin()->first <= now; --left) {
    const auto due = timers.begin()->second;
    due.queue->wake(*due.sleeper);
    state_->settle(*due.queue);
  }
}

instant router::next_deadline() const { return state_->timers.empty() ? no_instant : state_->timers.begin()->first; }

std::vector<effect> router::take_effects() { return std::exchange(state_->effects, {}); }

bool router::has_effects() const { return !state_->effects.empty(); }

std::size_t router::known_layouts() const { return state_->queues.size(); }

const router_counters& router::counters() const { return state_->counters; }

} // namespace burrow::partitioning
