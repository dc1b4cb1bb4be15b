#include "test/sim/partitions/world.hpp"

#include "test/sim/partitions/clients.hpp"

#include <algorithm>

namespace burrow::partition_sim {
namespace {

/// Longer than any stall, late part or frozen leader lasts.
constexpr duration faults_fade = 4s;
constexpr duration progress_max = 60s;

class partition_world {
 public:
  explicit partition_world(const plan& drawn)
      : world_(drawn)
      , checks_(world_)
      , nodes_(world_, checks_) {
    for (const role of : drawn.roles) queues_.emplace_back(world_, checks_.stored(), nodes_, of);
  }

  run_result run() {
    world_.run_for(world_.setup.length);
    heal();
    drain();
    for (auto& of_queue : queues_) {
      poll_empty_queue(of_queue.name());
      poll_through_change_of_leader(of_queue);
    }
    if (!world_.found.any()) nodes_.check_states();
    return {world_.found.what(), world_.steps, world_.trace, world_.cases};
  }

 private:
  void await(const std::function<bool()>& condition, const std::string& what) {
    if (!world_.run_until(condition, progress_max)) world_.fail("progress", "waited in vain until " + what);
  }

  /// Without faults, a request must succeed.
  void call(node_id node, operation what) {
    auto is_done = std::make_shared<bool>(false);
    nodes_.request(node, std::move(what), [this, is_done](const operation_result& outcome) {
      *is_done = true;
      const auto* const settings = std::get_if<queue::settings_reply>(&outcome.what);
      const errc problem = settings != nullptr ? settings->problem : errc::ok;
      const errc code = outcome.failed() != nullptr ? outcome.failed()->code : problem;
      if (code != errc::ok) world_.fail("progress", "a request fails without a fault: " + std::string(to_string(code)));
    });
    await([&] { return *is_done; }, "a request is finished");
  }

  void heal() {
    world_.has_faults = false;
    checks_.expect_prompt_takes(world_.now() + faults_fade);
    world_.run_for(faults_fade + 2s);
    for (auto& of_queue : queues_) of_queue.stop_writing();
  }

  /// Workers must reach every message, wherever it is. The log has no workers, but its readers must reach its end.
  void drain() {
    world_.run_for(1s);
    const instant last_write = world_.now();
    // With pages of one message, a reader's own pauses can add up to more than the limit.
    for (auto& of_queue : queues_) of_queue.hurry_from(last_write + progress_max / 2);
    const auto is_drained = [&](const clients& of_queue) {
      return of_queue.name() == queue_of(role::log) ? checks_.readers_at_end(last_write)
                                                    : checks_.stored().count(of_queue.name()) == 0;
    };
    await([&] { return std::ranges::all_of(queues_, is_drained); }, "the queues are drained");
    for (auto& of_queue : queues_) of_queue.stop_reading();
    await([&] { return nodes_.is_idle() && checks_.moves_are_done(); }, "all requests and moves are finished");
    for (auto& of_queue : queues_) {
      // A dispatcher that meets an interrupted deletion completes it, but fails the request.
      for (std::uint64_t node = 1; node <= world_.setup.nodes; ++node)
        nodes_.request({node}, operation_on(of_queue.name(), queue::queue_stats{}), ignore_result);
      world_.run_for(1s);
      call(nodes_.any_node(), operation_on(of_queue.name(), of_queue.ordinary_settings()));
      call(nodes_.any_node(), operation_on(of_queue.name(), queue::purge{}));
    }
  }

  static queue::take lasting_claim() {
    queue::take claim;
    claim.hide = 10 * progress_max;
    return claim;
  }

  void poll_empty_queue(const queue_ref& name) {
    const auto before = checks_.takes_logged();
    for (std::uint64_t node = 1; node <= world_.setup.nodes; ++node) {
      call({node}, take_on(name, lasting_claim(), 0ms));
      call({node}, take_on(name, lasting_claim(), 300ms));
    }
    if (checks_.takes_logged() != before) world_.fail("polls", "a poll of an empty queue is logged");
  }

  /// The leaders of all partitions freeze while they hold the watches of a long poll. Then a message arrives.
  void poll_through_change_of_leader(clients& of_queue) {
    nodes_.request(nodes_.any_node(), take_on(of_queue.name(), lasting_claim(), 5s), ignore_result);
    world_.run_for(500ms);
    const auto shards = checks_.stored().layout_of(of_queue.name()).shards;
    for (const shard_id shard : shards) nodes_.change_leader(shard, 4s);
    world_.run_for(cluster::leader_change_max);
    call(nodes_.any_node(), of_queue.draw_insert());
    await([&] { return nodes_.is_idle(); }, "a long poll is finished");
    world_.run_for(faults_fade);
  }

  context world_;
  checkers checks_;
  cluster nodes_;
  std::deque<clients> queues_;
};

} // namespace

run_result run(const plan& drawn) { return partition_world(drawn).run(); }

} // namespace burrow::partition_sim
