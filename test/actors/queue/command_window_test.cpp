#include "actors/queue/command_window.hpp"

#include "cluster/replica/replica_limits.hpp"
#include "test/support/actor/actor_world.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

std::size_t commands_that_fit(command_window& window, std::size_t bytes_each) {
  std::size_t count = 0;
  for (; count < 10'000 && window.has_room(); ++count) window.add(bytes_each);
  return count;
}

TEST_CASE("command window: only small commands use its wide part") {
  command_window window;
  CHECK(commands_that_fit(window, 300) == 1024);
  window.clear();
  CHECK(commands_that_fit(window, 4 * limits::kib) == 512);
  window.remove(4 * limits::kib);
  CHECK(commands_that_fit(window, 4 * limits::kib) == 1);
  window.clear();
  CHECK(commands_that_fit(window, 100 * limits::kib) == 256);
}

TEST_CASE("command window: a replica has room for the wide windows of all queues whose narrow ones 0.8.0 took") {
  constexpr std::size_t waiting_of_0_8 = 2048, waiting_bytes_of_0_8 = 32 * limits::mib; // of one tenant
  constexpr auto queues = (waiting_of_0_8 + limits::flight_commands_max) / command_window::narrow_commands;
  CHECK(queues * command_window::wide_commands <= limits::waiting_commands_max / 2);
  CHECK(waiting_bytes_of_0_8 + waiting_of_0_8 / command_window::narrow_commands * command_window::wide_bytes <=
        limits::waiting_bytes_max / 2);
}

TEST_CASE("command window: one queue may use all requests of its account, and keeps their order") {
  actor_world w({.inflight_per_tenant_max = 2000});
  const queue_ref name{"acme", "wide"};
  std::vector<std::uint64_t> puts;
  for (int n = 0; n < 1500; ++n) puts.push_back(w.put(name, "x"));
  w.run(std::chrono::seconds(1));
  std::uint64_t last_place = 0;
  for (const auto put : puts) {
    const auto* const reply = w.answer<queue::insert_reply>(put);
    REQUIRE(reply != nullptr);
    REQUIRE(reply->items.at(0).place.value > last_place);
    last_place = reply->items.at(0).place.value;
  }
}

} // namespace
} // namespace burrow::test
