#include "cluster/replica/admission/flight_limit.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

TEST_CASE("a tenant has a limit while another one is here") {
  flight_rule rule(16);
  CHECK_FALSE(rule.of("flood", {}, 1000ms));
  CHECK_FALSE(rule.of("flood", {}, 1001ms));
  CHECK(rule.of("quiet", {}, 1100ms) == 16);
  CHECK(rule.of("flood", {}, 1101ms) == 16);
  CHECK(rule.of("flood", {}, 2099ms) == 16);
  CHECK_FALSE(rule.of("flood", {}, 2100ms));
  CHECK(rule.of("quiet", {}, 2101ms) == 16);
}

TEST_CASE("of three tenants each sees another") {
  flight_rule rule(16);
  (void)rule.of("a", {}, 1000ms);
  (void)rule.of("b", {}, 1001ms);
  (void)rule.of("c", {}, 1002ms);
  CHECK(rule.of("c", {}, 2000ms) == 16);
  CHECK(rule.of("a", {}, 2500ms) == 16);
  CHECK_FALSE(rule.of("a", {}, 3000ms));
}

TEST_CASE("the cluster's own commands are nobody") {
  flight_rule rule(16);
  CHECK_FALSE(rule.of("", {}, 1000ms));
  CHECK_FALSE(rule.of("a", {}, 1000ms));
  CHECK_FALSE(rule.of("", {}, 1001ms));
  CHECK_FALSE(rule.of("a", {}, 1002ms));
}

TEST_CASE("with a slow disk more fits into the wait for it") {
  flight_rule rule(16);
  (void)rule.of("a", {}, 1000ms);
  for (int i = 0; i < 100; ++i) rule.synced(2000us);
  const auto most = rule.of("b", {}, 1000ms);
  REQUIRE(most);
  CHECK(*most > 70);
  CHECK(*most <= 76);
  for (int i = 0; i < 100; ++i) rule.synced(400us);
  CHECK(rule.of("a", {}, 1000ms) == 16);
}

TEST_CASE("flight limit: it grows with the cores, from eight to sixteen") {
  const auto limit_with = [](std::size_t cores) {
    flight_rule rule(16, cores);
    (void)rule.of("a", {}, 1000ms);
    return rule.of("b", {}, 1000ms);
  };
  for (std::size_t cores = 1; cores <= 7; ++cores) CHECK(limit_with(cores) == 16);
  CHECK(limit_with(8) == 32);
  CHECK(limit_with(16) == 64);
  CHECK(limit_with(128) == 64);
}

TEST_CASE("flight limit: a tenant with many busy shards gets less on each, but only beside another tenant") {
  flight_rule rule(16);
  for (std::uint16_t n = 1; n <= 8; ++n) CHECK_FALSE(rule.of("flood", {{n}, 100}, 1000ms));
  CHECK(rule.of("quiet", {{1}, 0}, 1001ms) == 16);
  for (std::uint16_t n = 1; n <= 8; ++n) CHECK(rule.of("flood", {{n}, 100}, 1002ms));
  CHECK(rule.of("flood", {{1}, 100}, 1003ms) == 8);
}
