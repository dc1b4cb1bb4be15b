#include "test/sim/partitions/forwarder.hpp"

#include <utility>

namespace burrow::partition_sim {
namespace {

constexpr duration leader_wait = 5s, stall_max = 1'500ms, lateness_max = 3s;

bool may_resend(const operation& what) {
  const auto* const take = std::get_if<queue::take>(&what.what);
  const bool is_held_claim = take != nullptr && take->action == queue::take_action::claim && what.wait > 0ms;
  return is_query(what) || what.retry_id.gateway != 0 || std::holds_alternative<queue::unclaim>(what.what) ||
         is_held_claim;
}

/// Whether a late copy of the command could run although this one was refused: once the shard has caught up or, with
/// revision 0, once the queue is deleted. The rule is that of actors/gateway/router/dispatcher_partitions.cpp.
bool may_run_later(const operation& what, const operation_result& outcome) {
  const auto* const mismatch = std::get_if<queue::layout_mismatch>(&outcome.what);
  if (mismatch == nullptr) return false;
  return mismatch->problem == errc::behind || (what.layout_revision == 0 && what.retry_id.gateway != 0);
}

} // namespace

forwarder::forwarder(context& world, shard_servers& shards, node_id self)
    : world_(world)
    , shards_(shards)
    , self_(self)
    , gateway_(world.setup.nodes == 1 ? 0 : world.chance.next() | 1U) {
  for (const auto& [id, server] : shards_) learn_leader(id);
}

partitioning::leader_location forwarder::leader_of(shard_id shard) const {
  const node_id node = leaders_.at(shard);
  return {node, node.value == 0 ? zone_id{} : world_.setup.zone_of(node)};
}

forwarder::call_number forwarder::send(operation what, responder done) {
  const call_number number = ++last_call_;
  if (is_query(what)) {
    what.client = std::make_shared<client_presence>();
  } else if (gateway_ != 0 && what.wait == 0ms && !std::holds_alternative<queue::unclaim>(what.what)) {
    open_retries_.insert(number);
    what.retry_id = {gateway_, number, *open_retries_.begin(), false};
  }
  const instant held_until = world_.now() + what.wait;
  // A slow copy of the settings can be overtaken by later changes, and by the deletion of its queue.
  const auto* const configure = std::get_if<queue::configure>(&what.what);
  const bool is_slow = configure != nullptr && configure->copied && world_.fault(world_.setup.stalls * 10);
  calls_.emplace(number, call{std::move(what), std::move(done), held_until});
  if (is_slow)
    world_.after(world_.draw(1ms, lateness_max), [this, number] { attempt(number); });
  else
    attempt(number);
  return number;
}

void forwarder::withdraw(call_number number) {
  const auto found = calls_.find(number);
  if (found == calls_.end() || !is_query(found->second.what)) return;
  found->second.what.client->gone = true;
  world_.after(0ms, [this, number] { finish(number, error_result(errc::timed_out)); });
}

void forwarder::stop() {
  for (const auto& [number, c] : std::exchange(calls_, {}))
    if (c.what.client && c.what.wait > 0ms) c.what.client->gone = true;
}

instant forwarder::next_arrival(node_id peer, instant& link) {
  const bool stalls = peer != self_ && world_.fault(world_.setup.stalls);
  const duration longest = peer == self_ ? 1ms : world_.setup.latency_max;
  link = std::max(link, world_.now() + world_.draw(1ms, stalls ? stall_max : longest));
  return link;
}

void forwarder::attempt(call_number number) {
  const auto found = calls_.find(number);
  if (found == calls_.end()) return;
  call& c = found->second;
  c.sent_at = world_.now();
  if (c.what.wait > 0ms) c.what.wait = std::max(0ms, c.held_until - world_.now());
  const auto fail_soon = [&](errc code) {
    world_.after(world_.draw(1ms, 100ms), [this, number, code] { on_result(number, error_result(code)); });
  };
  const node_id to = leaders_.at(c.what.shard);
  if (to.value == 0) return fail_soon(errc::not_leader);
  if (to != self_ && world_.fault(world_.setup.loss)) {
    if (world_.chance.chance(500)) {
      world_.count("late_parts");
      transmit(to, c.what, world_.now() + world_.draw(1ms, lateness_max), [](const partitioning::result_ptr&) {});
    }
    return fail_soon(errc::unknown_outcome);
  }
  transmit(to, c.what, next_arrival(to, outgoing_[to]), [this, number, to](partitioning::result_ptr outcome) {
    if (to != self_ && world_.fault(world_.setup.loss)) outcome = error_result(errc::unknown_outcome);
    if (to != self_) outcome->zone = world_.setup.zone_of(to);
    world_.at(next_arrival(to, incoming_[to]), [this, number, outcome] { on_result(number, outcome); });
  });
}

void forwarder::transmit(node_id to, const operation& what, instant arrival, responder respond) {
  world_.at(arrival, [this, to, what, respond = std::move(respond)] {
    shards_.at(what.shard).submit(to, world_.setup.zone_of(self_), what, respond);
  });
}

void forwarder::on_result(call_number number, partitioning::result_ptr outcome) {
  const auto found = calls_.find(number);
  if (found == calls_.end()) return;
  call& c = found->second;
  if (const auto* const failure = outcome->failed()) {
    const bool is_lost = failure->code == errc::unknown_outcome;
    if (is_lost && !is_query(c.what)) {
      c.is_unsure = true;
      c.what.retry_id.again = c.what.retry_id.gateway != 0;
    }
    const bool may_retry = is_lost ? may_resend(c.what) : failure->code == errc::not_leader;
    if (may_retry && try_again(number, c)) return;
  }
  if (c.is_unsure && (outcome->failed() != nullptr || may_run_later(c.what, *outcome)))
    outcome = error_result(errc::unknown_outcome);
  finish(number, std::move(outcome));
}

bool forwarder::try_again(call_number number, call& c) {
  const bool was_held = c.what.wait > 0ms && c.sent_at + 1s <= world_.now();
  if (was_held || c.trouble_ends == no_instant) c.trouble_ends = world_.now() + leader_wait;
  if (world_.now() >= c.trouble_ends || world_.fault(world_.setup.giving_up)) return false;
  world_.after(world_.draw(0ms, 50ms), [this, number] { attempt(number); });
  return true;
}

void forwarder::finish(call_number number, partitioning::result_ptr outcome) {
  const auto finished = calls_.extract(number);
  if (finished.empty()) return;
  open_retries_.erase(number);
  finished.mapped().done(std::move(outcome));
}

} // namespace burrow::partition_sim
