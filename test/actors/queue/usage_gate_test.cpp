// When an insert waits for the account's usage to be read again, and how far stale figures can exceed a limit.
#include "actors/queue/usage_gate.hpp"

#include <doctest/doctest.h>

#include <array>
#include <random>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t gated_bytes_max = 8'000'000;

struct gated_node {
  void refresh(const account_usage& total, duration now) {
    static_cast<void>(gate.begin_refresh());
    gate.record({1}, total);
    gate.end_refresh(now, true);
    known = total.bytes;
  }
  /// Whether it is admitted at once.
  bool admits(usage_gate::request& one, duration now) {
    static_cast<void>(gate.admit(one, now));
    return one.charged.has_value();
  }
  usage_gate gate{4};
  std::uint64_t known = 0; ///< the usage that inserts on this node are checked against
};

usage_gate::request gated_bytes(std::uint64_t bytes, duration now) {
  return {.limit = {0, gated_bytes_max}, .amount = {0, bytes}, .arrived = now};
}

} // namespace

TEST_CASE("usage gate: the first inserts wait for one refresh, and later small ones do not") {
  gated_node node;
  auto first = gated_bytes(100, 0ms), second = first;
  CHECK(node.gate.admit(first, 0ms));
  CHECK_FALSE(node.gate.admit(second, 0ms));
  CHECK_FALSE(first.charged);
  node.refresh({}, 1ms);
  CHECK(node.admits(first, 2ms));
  CHECK(first.confirmed);
  for (int n = 0; n < 100; ++n) {
    auto later = gated_bytes(100, 2s);
    CHECK_FALSE(node.gate.admit(later, 2s));
    CHECK(later.charged);
  }
}

TEST_CASE("usage gate: an insert into a full account waits for a refresh that began after it arrived") {
  gated_node node;
  node.refresh({1, gated_bytes_max}, 0ms);
  static_cast<void>(node.gate.begin_refresh());
  auto one = gated_bytes(1, 1ms);
  CHECK_FALSE(node.admits(one, 1ms));
  node.gate.end_refresh(2ms, true);
  CHECK(node.gate.admit(one, 3ms));
  CHECK_FALSE(one.charged);
  node.refresh({1, gated_bytes_max}, 4ms);
  CHECK(node.admits(one, 5ms));
}

TEST_CASE("usage gate: inserts in flight count until a refresh can have seen them") {
  gated_node node;
  auto first = gated_bytes(gated_bytes_max / 2, 0ms), second = first;
  CHECK_FALSE(node.admits(first, 0ms));
  CHECK_FALSE(node.admits(second, 0ms));
  node.refresh({}, 1ms);
  REQUIRE(node.admits(first, 1ms));
  node.refresh({}, 2ms);
  CHECK_FALSE(node.admits(second, 2ms));
  node.gate.release(first.charged.value_or(account_usage{}));
  node.refresh({1, gated_bytes_max / 2}, 3ms);
  CHECK(node.admits(second, 3ms));
}

TEST_CASE("usage gate: near the queue limit, an insert into a known queue needs figures of the last second") {
  gated_node node;
  node.refresh({9, 0}, 0ms);
  usage_gate::request early{.limit = {10, 0}, .amount = {}, .arrived = 999ms}, late = early;
  CHECK(node.admits(early, 999ms));
  CHECK_FALSE(node.admits(late, 1000ms));
}

TEST_CASE("usage gate: the wait is bounded, and a cancelled refresh is requested again") {
  gated_node node;
  auto one = gated_bytes(1, 0ms);
  CHECK(node.gate.admit(one, 0ms));
  node.gate.cancel_refresh();
  CHECK(node.gate.admit(one, 1ms));
  CHECK_FALSE(node.admits(one, usage_gate::wait_max - 1ms));
  CHECK(node.admits(one, usage_gate::wait_max));
}

TEST_CASE("usage gate: four nodes with uneven load exceed a limit by less than 5 %") {
  for (std::uint32_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    std::array<gated_node, 4> nodes;
    std::uint64_t stored = 0;
    duration now{0};
    std::size_t at = 0;
    for (int n = 0; n < 2000; ++n) {
      now += 101ms; // at this pace one second of use is far less than 5 %
      if (random() % 50 == 0) at = random() % nodes.size();
      auto& node = nodes.at(at);
      auto one = gated_bytes(1 + random() % 20'000, now);
      if (node.gate.admit(one, now)) node.refresh({1, stored}, now);
      REQUIRE((one.charged || node.admits(one, now)));
      if (node.known + one.amount.bytes <= gated_bytes_max) {
        node.known += one.amount.bytes;
        stored += one.amount.bytes;
      }
      node.gate.release(one.charged.value_or(account_usage{}));
    }
    CHECK(stored > gated_bytes_max / 100 * 99);
    CHECK(stored < gated_bytes_max / 100 * 105);
  }
}
