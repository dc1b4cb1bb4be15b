// Wherever a read has to go on in another block of the store, that may not be in memory, or not be readable. Each such
// border is tried, one after the other, for everything that walks over a backlog.
#include "cluster/storage/keys.hpp"
#include "test/support/queue/queue_names.hpp"
#include "test/support/cluster/replica_world.hpp"

#include <doctest/doctest.h>
#include <functional>

using namespace burrow;
using namespace burrow::test;
using namespace std::chrono_literals;

namespace {

constexpr int messages_put = 8;

struct walk_under_test {
  const char* name;
  std::function<std::string(replica_world&)> run; ///< what it brought, or the error
};

std::string names_of(const std::vector<queue::message>& items) {
  std::string out;
  for (const auto& m : items) out += m.name + " ";
  return out;
}

std::string take(replica_world& world, queue::take_action action, queue::take_order order, std::uint32_t limit) {
  queue::take what;
  what.action = action;
  what.order = order;
  what.limit = limit;
  if (action == queue::take_action::claim) what.hide = 30s;
  const auto* const reply = world.reply_to(world.propose({jobs, {}, what}, {}, true));
  REQUIRE(reply != nullptr);
  if (!reply->outcome) return "error " + std::string(to_string(reply->outcome.code()));
  const auto& taken = std::get<queue::take_reply>(*reply->outcome);
  CHECK(reply->bodies.size() == taken.items.size());
  return names_of(taken.items) + (taken.visible_left ? "and more" : "and no more");
}

std::string list(replica_world& world) {
  const auto* const answer = world.answer_to(world.ask({jobs, queue::list_messages{}}));
  REQUIRE(answer != nullptr);
  if (!answer->outcome) return "error " + std::string(to_string(answer->outcome.code()));
  return names_of(std::get<queue::messages_answer>(*answer->outcome).items);
}

using queue::take_action;
using queue::take_order;
const std::vector<walk_under_test> walks{
    {"delete the oldest", [](auto& w) { return take(w, take_action::remove, take_order::fifo, 3); }},
    {"delete the newest", [](auto& w) { return take(w, take_action::remove, take_order::lifo, 3); }},
    {"delete one", [](auto& w) { return take(w, take_action::remove, take_order::fifo, 1); }},
    {"claim", [](auto& w) { return take(w, take_action::claim, take_order::fifo, 2); }},
    {"claim all", [](auto& w) { return take(w, take_action::claim, take_order::lifo, 100); }},
    {"list", list},
};

/// A backlog of which nothing is left in the replica's own memory; two of it were taken and one was given back.
std::unique_ptr<replica_world> backlog(std::uint64_t not_here_per_mille) {
  world_options options;
  options.not_here_per_mille = not_here_per_mille;
  options.lose_unsynced = false;
  auto world = std::make_unique<replica_world>(options);
  REQUIRE(world->start());
  for (int n = 0; n < messages_put; ++n) {
    queue::insert what;
    queue::insert_item item;
    item.name = "m" + std::to_string(n);
    item.body_size = 1;
    item.body_hash = hash_of("x");
    item.ttl = 0ms;
    what.items.push_back(item);
    what.fallback.body_bytes_max = 100;
    REQUIRE(world->reply_to(world->propose({jobs, {}, what}, {shared_bytes(std::string("x"))}))->outcome.ok());
  }
  REQUIRE(take(*world, take_action::remove, take_order::fifo, 1) == "m0 and more");
  world->settle();
  world->crash();
  REQUIRE(world->start());
  world->disk().forget_loads();
  return world;
}

} // namespace

TEST_CASE("a walk over a backlog brings the same, whichever border is not in memory") {
  for (const auto& walk : walks) {
    CAPTURE(std::string(walk.name));
    const auto plain = backlog(0);
    const auto wanted = walk.run(*plain), rest = take(*plain, take_action::remove, take_order::fifo, 100);
    std::size_t met = 0;
    for (std::size_t n = 1;; ++n) {
      CAPTURE(n);
      const auto world = backlog(0);
      world->disk().miss_border(n);
      REQUIRE(walk.run(*world) == wanted);
      if (world->disk().border_waits()) break;
      ++met;
      REQUIRE(take(*world, take_action::remove, take_order::fifo, 100) == rest);
    }
    CHECK(met >= 4);
  }
}

TEST_CASE("a walk over a backlog that meets a damaged border ends the shard's service, and says no less than all") {
  for (const auto& walk : walks) {
    CAPTURE(std::string(walk.name));
    const auto wanted = walk.run(*backlog(1000));
    std::size_t met = 0;
    for (std::size_t n = 1;; ++n) {
      CAPTURE(n);
      const auto world = backlog(1000);
      world->disk().rot_border(n);
      const auto got = walk.run(*world);
      if (world->disk().border_waits()) break;
      ++met;
      CHECK((got == wanted || (got.starts_with("error") && world->damaged())));
    }
    CHECK(met >= 4);
  }
}
