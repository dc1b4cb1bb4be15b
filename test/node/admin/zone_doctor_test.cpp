// What doctor says about queues with a zone, and about the bytes between zones.
#include "node/admin/doctor/zone_doctor.hpp"

#include <doctest/doctest.h>
#include <prometheus/counter.h>
#include <prometheus/registry.h>

using namespace burrow;
using placement::zone_obstacle;

namespace {

queue_zone zoned_jobs(zone_obstacle obstacle) {
  return {{"acme", "jobs"}, "b", {7}, obstacle, {{"a", 900}, {"b", 50}}};
}

} // namespace

TEST_CASE("zone doctor: each obstacle is a warning with its remedy") {
  const std::map<zone_obstacle, std::string> remedies{{zone_obstacle::no_node, "start a node in that zone"},
                                                      {zone_obstacle::no_voter, "burrow shards 7"},
                                                      {zone_obstacle::pinned, "burrow shard unpin 7"},
                                                      {zone_obstacle::outvoted, "burrow shard transfer-leader 7"}};
  for (const auto& remedy : remedies) {
    const auto found = diagnose_zones({zoned_jobs(zone_obstacle::none), zoned_jobs(remedy.first)}, {});
    REQUIRE(found.size() == 1);
    CHECK(found[0].how == severity::warn);
    CHECK(found[0].object == "acme/jobs");
    CHECK(found[0].advice.find(remedy.second) != std::string::npos);
  }
  CHECK(diagnose_zones({}, {}).empty());
  CHECK(diagnose_zones({zoned_jobs(zone_obstacle::none)}, {}).at(0).how == severity::ok);
}

TEST_CASE("zone doctor: ten queues are named, and the rest are counted") {
  const auto found = diagnose_zones(std::vector(25, zoned_jobs(zone_obstacle::no_node)), {});
  CHECK(found.size() == 11);
  CHECK(found.back().object == "15 more queues");
}

TEST_CASE("zone doctor: the bytes to each other zone are summed over their kinds") {
  prometheus::Registry registry;
  CHECK(bytes_to_other_zones(registry.Collect(), "a").empty());
  auto& bytes = prometheus::BuildCounter().Name("burrow_zone_bytes_total").Register(registry);
  bytes.Add({{"zone", "a"}, {"kind", "forward"}}).Increment(5);
  bytes.Add({{"zone", "b"}, {"kind", "forward"}}).Increment(1024);
  bytes.Add({{"zone", "b"}, {"kind", "replication"}}).Increment(2048);
  const auto sent = bytes_to_other_zones(registry.Collect(), "a");
  CHECK(sent == zone_bytes{{"b", 3072}});
  CHECK(diagnose_zones({}, sent).at(0).evidence == "3.0 KiB to zone b");
}
