#include "actors/queue/shared_monitor.hpp"
#include "test/support/actor/actor_world.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using burrow::test::actor_world;
using namespace std::chrono_literals;

namespace {

/// Counts how often CAF searches the list of an actor's monitors.
class monitor_search_counter final : public caf::attachable {
 public:
  explicit monitor_search_counter(int& count)
      : count_(count) {}
  bool matches(const token&) override {
    ++count_;
    return false;
  }

 private:
  int& count_;
};

} // namespace

TEST_CASE("idle queue actors end without searching the monitors of their replica") {
  int searches = 0;
  actor_world w({.shards = 1});
  for (int n = 0; n < 50; ++n) w.put({"acme", "q" + std::to_string(n)}, "x");
  w.run(1s);
  REQUIRE(w.metrics().queue_actors_now() == 50);
  w.replica_of({"acme", "q0"})->attach(std::make_unique<monitor_search_counter>(searches));
  w.run(35s);
  CHECK(w.metrics().queue_actors_now() == 0);
  CHECK(searches == 0);
}

TEST_CASE("a shared monitor notifies its current observers, also if the target ended earlier") {
  std::vector<std::string> notified;
  actor_world w({.tree = false});
  const auto observer = [&](const std::string& name) {
    auto spawned = w.system().spawn([&notified, name](caf::event_based_actor* self) -> caf::behavior {
      self->set_down_handler([&notified, name](const caf::down_msg&) { notified.push_back(name); });
      return {[](int) {}};
    });
    w.keep(spawned);
    return spawned;
  };
  const auto target = observer("target"), early = observer("early"), gone = observer("gone"), late = observer("late");
  const auto monitors = std::make_shared<shared_monitor>();
  monitors->monitor(target, gone.address());
  monitors->monitor(target, early.address());
  monitors->demonitor(target, gone.id());
  w.settle();
  w.kill(target);
  w.settle();
  CHECK(notified == std::vector<std::string>{"early"});
  monitors->monitor(target, late.address());
  w.settle();
  CHECK(notified == std::vector<std::string>{"early", "late"});
}
