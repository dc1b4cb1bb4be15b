#include "test/sim/partitions/cluster.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partition_sim {
namespace {

constexpr duration cluster_tick = 50ms, silence_max = 2s;

} // namespace

cluster::cluster(context& world, checkers& checks)
    : world_(world)
    , checks_(checks)
    , mover_(world, shards_) {
  for (std::uint16_t n = 1; n <= world.setup.shards; ++n)
    shards_.try_emplace(shard_id{n}, world, checks, shard_id{n}, any_node());
  tick();
}

void cluster::tick() {
  if (world_.fault(world_.setup.leader_changes)) {
    const shard_id shard{static_cast<std::uint16_t>(world_.chance.between(1, world_.setup.shards))};
    change_leader(shard, world_.chance.chance(300) ? silence_max : 0ms);
  }
  if (world_.setup.stops > 0 && world_.fault(world_.setup.stops)) dispatcher_of(any_node()).stop();
  mover_.tick();
  checks_.tick();
  world_.after(cluster_tick, [this] { tick(); });
}

void cluster::change_leader(shard_id shard, duration silence) {
  auto& server = shards_.at(shard);
  const node_id previous = server.leader().node();
  if (previous.value == 0) return;
  world_.count("leader_changes");
  const auto nodes = world_.setup.nodes;
  const node_id successor{(previous.value + world_.chance.below(nodes - 1)) % nodes + 1};
  server.depose(successor == previous ? 0ms : silence);
  if (world_.chance.chance(500)) announce_leader(shard);
  world_.after(world_.draw(1ms, leader_change_max / 2), [this, &server, shard, successor] {
    server.leader().elect(successor);
    announce_leader(shard);
  });
}

void cluster::announce_leader(shard_id shard) {
  for (const auto& [node, running] : running_)
    world_.after(world_.draw(1ms, leader_change_max / 2), [one = running, shard] { one->learn_leader(shard); });
  // One that is stopping may have been replaced already, and still needs leaders for its last requests.
  for (auto& one : dispatchers_)
    if (!one.accepts_requests()) one.learn_leader(shard);
}

dispatcher& cluster::dispatcher_of(node_id node) {
  auto& running = running_[node];
  if (running == nullptr || !running->accepts_requests())
    running = &dispatchers_.emplace_back(world_, checks_, shards_, node);
  return *running;
}

void cluster::request(node_id node, operation what, result_handler done, duration patience) {
  auto& serving = dispatcher_of(node);
  const auto sent = checks_.started(what);
  const auto number = serving.start(std::move(what), [this, sent, done = std::move(done)](const auto& outcome) {
    checks_.finished(*sent, *outcome);
    world_.after(0ms, [done, outcome] { done(*outcome); });
  });
  if (patience > 0ms) world_.after(patience, [&serving, number] { serving.withdraw(number); });
}

bool cluster::is_idle() const { return std::ranges::all_of(dispatchers_, &dispatcher::is_idle); }

void cluster::check_states() {
  for (auto& [id, server] : shards_) server.leader().log().check_state();
  checks_.check_deliveries();
}

} // namespace burrow::partition_sim
