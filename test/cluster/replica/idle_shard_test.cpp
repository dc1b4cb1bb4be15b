// What is due on a shard happens on time although no request comes, and then the replica sleeps.
#include "cluster/queue/types/version.hpp"
#include "test/support/cluster/replica_world.hpp"

#include <doctest/doctest.h>

namespace burrow {
namespace {

using namespace std::chrono_literals;

struct idle_shard {
  idle_shard() {
    REQUIRE(world.start());
    world.subject().know_version(queue::version_supported);
    world.settle();
  }
  template <class Reply>
  Reply run(queue::action what, std::vector<shared_bytes> bodies = {}) {
    const auto* const reply = world.reply_to(world.propose({jobs, {}, std::move(what)}, std::move(bodies)));
    REQUIRE(reply != nullptr);
    return std::get<Reply>(reply->outcome.value());
  }
  void put(std::size_t count, queue::ttl_choice ttl = {}) {
    queue::insert what;
    what.items.resize(count);
    for (auto& item : what.items) item.ttl = ttl;
    run<queue::insert_reply>(what, {shared_bytes(std::string())});
  }
  queue::task_id start_redrive(std::uint32_t rate) {
    queue::redrive what;
    what.to = "target";
    what.to_shard = {1};
    what.max_per_second = rate;
    return run<queue::task_reply>(what).task.id;
  }

  test::replica_world world{test::world_options{}};
  const queue_ref jobs{"acme", "jobs"};
};

TEST_CASE("idle shard: a redrive keeps its pace") {
  for (const std::uint32_t rate : {1, 2, 5, 10, 19, 20, 50}) {
    CAPTURE(rate);
    idle_shard shard;
    shard.put(600);
    const auto task = shard.start_redrive(rate);
    shard.world.run(10s);
    const auto moved = shard.run<queue::task_reply>(queue::cancel_task{task}).task.moved;
    CHECK(moved >= 10 * rate - 1);
    CHECK(moved <= 10 * rate + 2);
  }
}

TEST_CASE_FIXTURE(idle_shard, "idle shard: expiry and purges finish") {
  for (int n = 0; n < 5; ++n) put(600, 3s);
  SUBCASE("expiry") { world.run(3s); }
  SUBCASE("a purge") { run<queue::purge_reply>(queue::purge{}); }
  world.run(1s);
  CHECK(world.stored_bodies() == 0);
}

} // namespace
} // namespace burrow
