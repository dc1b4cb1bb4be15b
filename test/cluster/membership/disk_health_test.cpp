// When a disk counts as hung, and when it has recovered.
#include "cluster/membership/disk_health.hpp"

#include <doctest/doctest.h>

namespace burrow::membership {

TEST_CASE("a disk is hung when one operation lasts for the timeout") {
  disk_monitor monitor(3);
  for (int sample = 0; sample < 3; ++sample) CHECK(monitor.observe({7, 5}) == disk_condition::ok);
  CHECK(monitor.observe({7, 5}) == disk_condition::hung);
}

TEST_CASE("a disk that is always busy, or always idle, is not hung") {
  disk_monitor monitor(2);
  for (std::uint64_t n = 0; n < 20; ++n) CHECK(monitor.observe({n / 2, n / 2}) == disk_condition::ok);
  for (int n = 0; n < 20; ++n) CHECK(monitor.observe({std::nullopt, 10}) == disk_condition::ok);
}

TEST_CASE("a hung disk has recovered only when a later sync completes in time") {
  disk_monitor monitor(1);
  CHECK(monitor.observe({1, 0}) == disk_condition::ok);
  CHECK(monitor.observe({1, 0}) == disk_condition::hung);
  CHECK(monitor.observe({std::nullopt, 1}) == disk_condition::hung);
  CHECK(monitor.observe({3, 1}) == disk_condition::hung);
  CHECK(monitor.observe({3, 1}) == disk_condition::hung);
  CHECK(monitor.observe({std::nullopt, 2}) == disk_condition::hung); // that sync was too slow as well
  CHECK(monitor.observe({std::nullopt, 3}) == disk_condition::ok);
}

TEST_CASE("the worst condition of a disk is the one that counts") {
  disk_monitor monitor(5);
  CHECK(monitor.observe({std::nullopt, 0, false, true, false}) == disk_condition::low);
  CHECK(monitor.observe({std::nullopt, 0, false, true, true}) == disk_condition::full);
  CHECK(monitor.observe({std::nullopt, 0, true, true, true}) == disk_condition::hung);
  CHECK(monitor.observe({}) == disk_condition::ok);
}

} // namespace burrow::membership
