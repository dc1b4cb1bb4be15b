#include "cluster/replica/state/scan_cache.hpp"

#include "cluster/base/random.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/replica/replica_limits.hpp"
#include "test/support/cluster/map_view.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

struct cached_messages {
  void set(std::uint64_t number, std::uint64_t at, const std::optional<std::string>& value) {
    const auto key = queue::key::message({number}, {at});
    if (value)
      state.pairs[key] = *value;
    else
      state.pairs.erase(key);
    cache.follow({key, value, {}});
  }
  static scan_request range(std::uint64_t number, std::uint64_t from, std::uint64_t to, std::size_t most) {
    return {queue::key::message({number}, {from}), queue::key::message({number}, {to}), direction::ascending, most};
  }
  queue::view::page scan(const scan_request& request) {
    return cache.scan(request, [&](const scan_request& rest) { return state.scan(rest); });
  }

  scan_cache cache{limits::scan_cache_bytes_max};
  test::map_view state{};
};

} // namespace

TEST_CASE("scans through the cache find what the state has, within its bound") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    burrow::random chance(seed);
    const std::size_t bound = chance.between(1000, 8000);
    cached_messages c{scan_cache{bound}};
    for (int step = 0; step < 500; ++step) {
      const auto value = chance.chance(600) ? std::optional{std::to_string(step)} : std::nullopt;
      c.set(chance.between(1, 2), chance.below(60), value);
      REQUIRE(c.cache.bytes() <= bound);
      const auto from = chance.below(60);
      const auto asked = c.range(chance.between(1, 2), from, from + chance.between(1, 60), chance.between(1, 12));
      c.state.is_cold = [&] { return chance.chance(100); };
      const auto got = c.scan(asked);
      REQUIRE(c.cache.bytes() <= bound);
      if (!got.here) continue;
      c.state.is_cold = nullptr;
      const auto expected = c.state.scan(asked);
      REQUIRE(got.items == expected.items);
      REQUIRE((got.complete ? expected.complete : got.items.size() == asked.items_max));
    }
  }
}

TEST_CASE("takes of a deep queue search the store once for hundreds of messages") {
  cached_messages c;
  constexpr std::uint64_t count = 10'000;
  const auto take_from = [&](std::uint64_t head) {
    const auto page = c.scan(c.range(1, head, queue::place_end.value, 10));
    REQUIRE(page.items.size() == 10);
    REQUIRE(queue::key::last_number(page.items.back().first) == head + 9);
    for (auto at = head; at < head + 10; ++at) c.set(1, at, "claimed");
  };
  for (std::uint64_t at = 0; at < count; ++at) c.set(1, at, "visible");
  for (std::uint64_t head = 0; head < count; head += 10) take_from(head);
  CHECK(c.state.scans < count / 200);

  c.state.scans = 0; // workers that keep up get all from the deltas
  for (auto head = count; head < 2 * count; head += 10) {
    for (auto at = head; at < head + 10; ++at) c.set(1, at, "visible");
    take_from(head);
  }
  CHECK(c.state.scans == 0);

  for (auto at = 2 * count; at < 3 * count; ++at) c.set(1, at, "visible"); // more than a window holds
  CHECK(c.cache.bytes() < 100'000);
  for (auto head = 2 * count; head < 3 * count; head += 10) take_from(head);
}
