#include "cluster/replica/admission/flight_shares.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

/// Reports the same backlog for shards 1 to `count`, twice. Returns the sum of the second round's shares.
std::size_t shares_of_flood(flight_shares& shares, std::uint16_t count, std::size_t backlog, duration now) {
  std::size_t sum = 0;
  for (int round = 0; round < 2; ++round) {
    sum = 0;
    for (std::uint16_t n = 1; n <= count; ++n) sum += shares.share("flood", {{n}, backlog}, 24, now);
  }
  return sum;
}

} // namespace

TEST_CASE("flight shares: up to four busy shards get the whole limit each, and more get no more together") {
  const auto on_node = [](std::uint16_t count) {
    flight_shares shares;
    return shares_of_flood(shares, count, 500, 1000ms);
  };
  CHECK(on_node(1) == 24);
  CHECK(on_node(4) == 96);
  CHECK(on_node(16) == 96);
  CHECK(on_node(64) == 64);
  CHECK(on_node(256) == 256); // one each
}

TEST_CASE("flight shares: four shards keep the whole limit when it falls") {
  flight_shares shares;
  for (std::uint16_t n = 1; n <= 4; ++n) CHECK(shares.share("flood", {{n}, 500}, 100, 1000ms) == 100);
  CHECK(shares.share("flood", {{1}, 500}, 24, 1001ms) == 24);
}

TEST_CASE("flight shares: light traffic on many shards does not slow down one busy shard") {
  flight_shares shares;
  static_cast<void>(shares_of_flood(shares, 64, 1, 1000ms));
  CHECK(shares.share("flood", {{7}, 500}, 24, 1001ms) == 24);
}

TEST_CASE("flight shares: a flood does not reduce another tenant's limit") {
  flight_shares shares;
  static_cast<void>(shares_of_flood(shares, 64, 500, 1000ms));
  CHECK(shares.share("other", {{7}, 500}, 24, 1001ms) == 24);
}

TEST_CASE("flight shares: the limit returns when the other shards are idle or silent") {
  flight_shares shares;
  static_cast<void>(shares_of_flood(shares, 64, 500, 1000ms));
  CHECK(shares.share("flood", {{7}, 500}, 24, 1099ms) == 1);
  CHECK(shares.share("flood", {{7}, 500}, 24, 1100ms) == 24);
  static_cast<void>(shares_of_flood(shares, 64, 500, 1101ms));
  static_cast<void>(shares_of_flood(shares, 64, 0, 1102ms));
  CHECK(shares.share("flood", {{7}, 500}, 24, 1103ms) == 24);
}
