// What is remembered of the state, against a plain map: never an old value, and never more than the bound.
#include "cluster/replica/state/recent_values.hpp"

#include "cluster/base/random.hpp"

#include <doctest/doctest.h>
#include <map>

using namespace burrow;

TEST_CASE("recent values are those that were put last") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    burrow::random chance(seed);
    recent_values some(4000);
    std::map<std::string, std::optional<std::string>> last;
    std::size_t here = 0;
    for (int step = 0; step < 2000; ++step) {
      const std::string key = "a key that is too long to be stored in place " + std::to_string(chance.below(30));
      if (chance.chance(50)) {
        some.forget(key);
        CHECK_FALSE(some.find(key));
      } else if (chance.chance(500)) {
        const auto value = chance.chance(900) ? std::optional(std::string(chance.below(200), 'v')) : std::nullopt;
        some.put(key, value);
        last[key] = value;
      } else if (const auto found = some.find(key)) {
        ++here;
        CHECK(*found == last.at(key));
      }
      CHECK(some.bytes() <= 4000);
    }
    CHECK(here > 100);
    auto moved = std::move(some);
    some = recent_values(4000);
    for (const auto& [key, value] : last)
      if (const auto found = moved.find(key)) CHECK(*found == value);
    moved.clear();
    CHECK(moved.bytes() == 0);
  }
}

TEST_CASE("who was not asked for longest goes first") {
  recent_values some(350); // five of them
  for (const char* const key : {"a", "b", "c", "d", "e"}) some.put(key, "1");
  CHECK(some.find("a"));
  some.put("f", "1");
  some.put("g", "1");
  CHECK(some.find("a"));
  CHECK_FALSE(some.find("b"));
  CHECK(some.find("g"));
}

TEST_CASE("below their bound recent values lose nothing, whatever comes and goes beside it") {
  burrow::random chance(3);
  recent_values some(std::size_t{1} << 20U);
  std::map<std::string, std::string> last;
  for (int step = 0; step < 20'000; ++step) {
    const auto key = std::to_string(chance.below(700));
    const auto found = some.find(key);
    REQUIRE(found.has_value() == last.contains(key));
    if (found) REQUIRE((*found == last.at(key)));
    if (chance.chance(400)) {
      some.forget(key);
      last.erase(key);
    } else {
      some.put(key, last[key] = std::to_string(step));
    }
  }
}

TEST_CASE("a value that is too large to be kept leaves no older one behind") {
  recent_values some(std::size_t{1} << 20U);
  some.put("a", "1");
  some.put("a", std::string(70'000, 'v'));
  CHECK_FALSE(some.find("a"));
  CHECK(some.bytes() == 0);
}

TEST_CASE("values that are in use outlast a stream of others") {
  recent_values some(100'000);
  std::size_t missed = 0;
  for (int step = 0; step < 50'000; ++step) {
    some.put("once " + std::to_string(step), "1");
    const auto key = "often " + std::to_string(step % 100);
    if (some.find(key)) continue;
    ++missed;
    some.put(key, "1");
  }
  CHECK(missed < 500);
}
