#include "test/sim/partitions/dispatcher.hpp"

#include "cluster/routing/undo.hpp"

#include <utility>

namespace burrow::partition_sim {
namespace {

/// Changes of settings are rare, and have the most steps to be interrupted between.
constexpr std::uint64_t crash_factor_of_settings = 25;

partitioning::router_options router_options_of(context& world, node_id node) {
  partitioning::router_options options;
  options.shards = world.setup.routing();
  options.zone = world.setup.zone_of(node);
  options.layouts_max = world.setup.layouts_max;
  options.seed = world.chance.next();
  return options;
}

bool changes_settings(const partitioning::effect& effect) {
  const auto* const part = std::get_if<partitioning::send_part>(&effect);
  return part != nullptr && std::holds_alternative<queue::configure>(part->what->what);
}

} // namespace

dispatcher::dispatcher(context& world, checkers& checks, shard_servers& shards, node_id node)
    : world_(world)
    , checks_(checks)
    , forwarder_(world, shards, node)
    , router_(router_options_of(world, node), forwarder_) {}

dispatcher::request_number dispatcher::start(operation what, responder done) {
  const request_number number = ++last_request_;
  const bool is_routed = router_.wants(what);
  const auto shared = std::make_shared<operation>(what);
  requests_.emplace(number, request{shared, std::move(done), world_.now() + what.wait, !is_routed});
  if (is_routed) {
    router_.start(number, shared, world_.now());
    run_effects();
    return number;
  }
  what.shard = world_.setup.home_of(what.queue);
  forwarder_.send(std::move(what),
                  [this, number](partitioning::result_ptr outcome) { on_direct_result(number, std::move(outcome)); });
  return number;
}

void dispatcher::withdraw(request_number number) {
  const auto found = requests_.find(number);
  if (found == requests_.end()) return;
  found->second.what->client->gone = true;
  if (found->second.is_direct) return;
  router_.withdraw(number, world_.now());
  run_effects();
}

void dispatcher::on_direct_result(request_number number, partitioning::result_ptr outcome) {
  const auto* const settings = std::get_if<queue::settings_answer>(&outcome->what);
  const bool is_ending = settings != nullptr && settings->layout.ending;
  if (!is_ending && !std::holds_alternative<queue::layout_mismatch>(outcome->what)) return finish(number, outcome);
  request& r = requests_.at(number);
  if (r.what->client && r.what->client->gone) return finish(number, error_result(errc::timed_out));
  r.is_direct = false;
  r.what->wait = std::max(0ms, r.held_until - world_.now());
  complete_part(router_.adopt(number, r.what, world_.now()), std::move(outcome));
}

void dispatcher::complete_part(partitioning::part_number part, partitioning::result_ptr outcome) {
  parts_.erase(part);
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome->what))
    for (const auto& message : taken->items) undelivered_.insert(message.body.hash);
  router_.completed(part, std::move(outcome), world_.now());
  run_effects();
}

void dispatcher::run_effects() {
  while (router_.has_effects()) {
    for (const auto& effect : router_.take_effects()) {
      const auto factor = changes_settings(effect) ? crash_factor_of_settings : 1;
      if (world_.fault(world_.setup.crashes * factor)) return crash();
      carry_out(effect);
    }
  }
  if (is_idle() && !undelivered_.empty())
    world_.fail("live_claims", world_.name_of(*undelivered_.begin()) + " was taken, but no request returned it");
  const instant deadline = router_.next_deadline();
  if (deadline == no_instant || !timers_.insert(deadline).second) return;
  world_.at(deadline, [this, deadline] {
    timers_.erase(deadline);
    if (!is_up_) return;
    router_.tick(world_.now());
    run_effects();
  });
}

void dispatcher::carry_out(const partitioning::effect& effect) {
  if (const auto* const send = std::get_if<partitioning::send_part>(&effect)) {
    parts_[send->part] = forwarder_.send(*send->what, [this, part = send->part](partitioning::result_ptr outcome) {
      complete_part(part, std::move(outcome));
    });
  } else if (const auto* const withdrawn = std::get_if<partitioning::withdraw_part>(&effect)) {
    if (const auto call = parts_.find(withdrawn->part); call != parts_.end()) forwarder_.withdraw(call->second);
  } else if (const auto* const finished = std::get_if<partitioning::finish_request>(&effect)) {
    finish(finished->request, finished->outcome);
  }
}

void dispatcher::finish(request_number number, const partitioning::result_ptr& outcome) {
  const auto finished = requests_.extract(number);
  if (finished.empty()) return world_.fail("progress", "a request is finished twice");
  const request& r = finished.mapped();
  if (std::holds_alternative<queue::layout_mismatch>(outcome->what))
    world_.fail("layouts", "a client is shown moved or behind");
  for (const auto& message : messages_of(*outcome)) undelivered_.erase(message.body.hash);
  const bool has_left = r.what->client && r.what->client->gone;
  if (has_left) undo_claims(*r.what, *outcome);
  r.done(has_left ? error_result(errc::timed_out) : outcome);
}

void dispatcher::undo_claims(const operation& take, const operation_result& outcome) {
  auto claims = outcome.claimed_elsewhere;
  const auto* const taken = std::get_if<queue::take_reply>(&outcome.what);
  if (taken != nullptr && claims.empty() && outcome.shards.empty()) {
    const shard_id shard = outcome.shard.value != 0 ? outcome.shard : world_.setup.home_of(take.queue);
    for (auto& undo : undo_of(take, *taken, outcome.step)) claims.push_back({shard, std::move(undo)});
  }
  for (auto& claim : claims) {
    operation what;
    what.queue = take.queue;
    what.shard = claim.shard;
    what.what = std::move(claim.undo);
    checks_.undoing(what);
    forwarder_.send(std::move(what), [](const partitioning::result_ptr&) {});
  }
}

void dispatcher::crash() {
  world_.count("dispatcher_crashes");
  is_up_ = false;
  forwarder_.stop();
  for (const auto& [number, r] : std::exchange(requests_, {})) r.done(error_result(errc::unknown_outcome));
}

} // namespace burrow::partition_sim
