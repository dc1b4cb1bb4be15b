#include "test/sim/partitions/dispatcher.hpp"

#include "cluster/routing/operation_rules.hpp"

#include <utility>

namespace burrow::partition_sim {
namespace {

/// Changes of settings are rare, and have the most steps to be interrupted between.
constexpr std::uint64_t crash_factor_of_settings = 25;

dispatching::options dispatcher_options_of(context& world, node_id node) {
  dispatching::options options;
  options.router.shards = world.setup.routing();
  options.router.zone = world.setup.zone_of(node);
  options.router.layouts_max = world.setup.layouts_max;
  options.router.seed = world.chance.next();
  if (world.setup.nodes > 1) options.self = node;
  options.seed = world.chance.next();
  return options;
}

/// Null if the effect sends none.
const operation* operation_in(const dispatching::effect& effect) {
  if (const auto* const here = std::get_if<dispatching::submit_here>(&effect)) return here->op.get();
  const auto* const forwarded = std::get_if<dispatching::forward_operation>(&effect);
  return forwarded != nullptr ? forwarded->op.get() : nullptr;
}

} // namespace

dispatcher::dispatcher(context& world, checkers& checks, shard_servers& shards, node_id node)
    : world_(world)
    , checks_(checks)
    , shards_(shards)
    , self_(node)
    , links_(world, shards, node)
    , core_(dispatcher_options_of(world, node), *this, *this) {
  for (const auto& [id, server] : shards_) {
    learn_leader(id);
    entries_.emplace(id, dispatching::queue_entry{.shard = id, .is_open = true});
  }
}

partitioning::leader_location dispatcher::leader_of(shard_id shard) const {
  const node_id node = known_leader(shard);
  return {node, node.value == 0 ? zone_id{} : world_.setup.zone_of(node)};
}

node_id dispatcher::known_leader(shard_id shard) const { return leaders_.at(shard); }

dispatching::queue_entry& dispatcher::entry_of(const operation& op) {
  return entries_.at(op.shard.value != 0 ? op.shard : world_.setup.home_of(op.queue));
}

node_id dispatcher::another_holder(shard_id, node_id avoided, std::size_t attempt) const {
  const node_id node{attempt % world_.setup.nodes + 1};
  return node == self_ || node == avoided ? node_id{} : node;
}

dispatching::dispatcher& dispatcher::core() {
  core_.set_time(world_.now());
  return core_;
}

dispatcher::request_number dispatcher::start(operation what, responder done) {
  if (is_read(what)) what.client = std::make_shared<client_presence>(); // a reader's pages share theirs
  auto client = what.client;
  const request_number number = core().start(std::make_shared<operation>(std::move(what)), {});
  requests_.emplace(number, request{std::move(done), std::move(client)});
  run_effects();
  return number;
}

void dispatcher::withdraw(request_number number) {
  const auto found = requests_.find(number);
  if (found == requests_.end()) return;
  found->second.has_left = true;
  core().withdraw(number, nullptr);
  run_effects();
}

void dispatcher::stop() {
  for (const auto& [number, open] : requests_) checks_.ending_wait(open.client.get());
  stops_at_ = world_.now() + limits::stop_wait_max;
  world_.at(stops_at_, [this] { exit_if_drained(); });
  core().drain();
  run_effects();
}

void dispatcher::run_effects() {
  for (std::vector<dispatching::effect> effects; core_.has_effects() || core_.has_router_work();) {
    if (!core_.has_effects()) core_.run_router();
    core_.take_effects(effects);
    for (const auto& effect : effects) {
      const operation* const sent = operation_in(effect);
      const bool changes_settings = sent != nullptr && std::holds_alternative<queue::configure>(sent->what);
      if (world_.fault(world_.setup.crashes * (changes_settings ? crash_factor_of_settings : 1))) return crash();
      carry_out(effect);
    }
  }
  if (is_idle() && !undelivered_.empty())
    world_.fail("live_claims", world_.name_of(undelivered_.begin()->first) + " was taken, but no request returned it");
  exit_if_drained();
  const instant deadline = core_.next_deadline();
  if (deadline == no_instant || !timers_.insert(deadline).second) return;
  world_.at(deadline, [this, deadline] {
    timers_.erase(deadline);
    if (!is_up_) return;
    core().tick();
    run_effects();
  });
}

/// A withdrawal needs nothing here, because the shard's server shares the operation's `client`.
void dispatcher::carry_out(const dispatching::effect& effect) {
  if (const auto* const here = std::get_if<dispatching::submit_here>(&effect)) {
    send(here->number, self_, here->queue->shard, *here->op);
  } else if (const auto* const forwarded = std::get_if<dispatching::forward_operation>(&effect)) {
    if (world_.fault(world_.setup.refused_sends))
      return core_.send_failed(forwarded->number, world_.chance.chance(500) ? errc::busy : errc::unavailable);
    send(forwarded->number, forwarded->to, forwarded->shard, *forwarded->op);
  } else if (const auto* const forgotten = std::get_if<dispatching::forget_remote>(&effect)) {
    in_flight_.erase(forgotten->number);
  } else if (const auto* const local = std::get_if<dispatching::end_wait_here>(&effect)) {
    end_wait(local->number);
  } else if (const auto* const remote = std::get_if<dispatching::end_wait_remote>(&effect)) {
    end_wait(remote->number);
  } else if (const auto* const finished = std::get_if<dispatching::finish_request>(&effect)) {
    finish(finished->number, finished->outcome);
  }
}

void dispatcher::send(request_number number, node_id to, shard_id shard, const operation& op) {
  if (const auto* const undo = std::get_if<queue::unclaim>(&op.what)) {
    checks_.undoing(op);
    std::erase_if(undelivered_, [&](const auto& one) { return one.second == std::pair{shard, undo->claim}; });
  }
  if (op.retry_id.again && op.wait > 0ms) world_.count("polls_resent");
  in_flight_[number] = {to, shard, op.client};
  links_.send(to, shard, op, [this, number, to, shard](partitioning::result_ptr outcome) {
    on_result(number, to, shard, std::move(outcome));
  });
}

void dispatcher::on_result(request_number number, node_id from, shard_id shard, partitioning::result_ptr outcome) {
  const auto sent = in_flight_.extract(number);
  if (sent.empty()) return;
  const auto* const taken = outcome ? std::get_if<queue::take_reply>(&outcome->what) : nullptr;
  if (taken != nullptr && !sent.mapped().client->gone)
    for (const auto& message : taken->items) undelivered_[message.body.hash] = {shard, message.claim};
  if (!outcome) {
    core().peer_lost(from);
    core().call_lost(number);
  } else if (from == self_) {
    core().completed_here(number, std::move(outcome));
  } else {
    const node_id named = world_.chance.chance(500) ? shards_.at(shard).leader().node() : node_id{};
    core().operation_returned(number, {from, named, world_.setup.zone_of(from)}, std::move(outcome));
  }
  run_effects();
}

void dispatcher::finish(request_number number, const partitioning::result_ptr& outcome) {
  const auto finished = requests_.extract(number);
  if (finished.empty()) return world_.fail("progress", "a request is finished twice");
  for (const auto& message : messages_of(*outcome)) undelivered_.erase(message.body.hash);
  finished.mapped().done(finished.mapped().has_left ? error_result(errc::timed_out) : outcome);
}

void dispatcher::end_wait(request_number number) {
  const sent_operation& sent = in_flight_.at(number);
  links_.end_wait(sent.to, sent.shard, sent.client);
}

void dispatcher::exit_if_drained() {
  if (stops_at_ != no_instant && is_idle() && (!core_.has_open_undos() || stops_at_ <= world_.now())) exit();
}

void dispatcher::crash() {
  world_.count("dispatcher_crashes");
  exit();
}

void dispatcher::exit() {
  is_up_ = false;
  // What it has sent may still arrive, but the leaders notice that nobody waits.
  for (const auto& [number, sent] : std::exchange(in_flight_, {}))
    if (sent.client) sent.client->gone = true;
  for (const auto& [number, r] : std::exchange(requests_, {})) r.done(error_result(errc::unknown_outcome));
}

} // namespace burrow::partition_sim
