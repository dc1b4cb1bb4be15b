#include "node/admin/common/upgrade_state.hpp"

#include "cluster/queue/types/version.hpp"
#include "node/admin/doctor/upgrade_doctor.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

upgrade_state two_upgraded_nodes() {
  return {4,
          5,
          true,
          {{"n1", "0.2.0", true, 5, upgrade_report{4, 900, 1000, {1, 2}}},
           {"n2", "0.2.0", true, 5, upgrade_report{4, 300, 500, {2, 3}}}}};
}

} // namespace

TEST_CASE("automatic finalization waits for the longest setting, counted from the last restart") {
  auto state = two_upgraded_nodes();
  CHECK(state.automatic_in_s() == std::uint64_t{700});
  state.nodes[0].report = state.nodes[1].report = upgrade_report{4, 2000, 1000, {}};
  CHECK(state.automatic_in_s() == std::uint64_t{0});
  SUBCASE("one node is manual") { state.nodes[1].report = upgrade_report{4, 2000, std::nullopt, {}}; }
  SUBCASE("the releases differ") { state.nodes[1].program = "0.2.1"; }
  SUBCASE("a node is down") { state.nodes[1].alive = false; }
  SUBCASE("a node does not report") { state.nodes[1].report.reset(); }
  SUBCASE("shard 0 has no leader") { state.has_leader = false; }
  CHECK_FALSE(state.automatic_in_s().has_value());
}

TEST_CASE("an upgrade is complete when every node and shard has switched") {
  auto state = two_upgraded_nodes();
  state.version = 5;
  CHECK(state.shards_behind() == std::vector<std::uint16_t>{1, 2, 3});
  state.nodes[0].report = upgrade_report{5, 1, 1, {}};
  state.nodes[1].report = upgrade_report{4, 1, 1, {}};
  CHECK_FALSE(state.is_complete());
  state.nodes[1].report = upgrade_report{5, 1, 1, {3}};
  CHECK_FALSE(state.is_complete());
  state.nodes[1].report = state.nodes[0].report;
  CHECK(state.is_complete());
}

TEST_CASE("an upgrade report survives its encoding, and other text is no report") {
  for (const auto& report : {upgrade_report{4, 9, 60, {0, 7}}, upgrade_report{5, 0, std::nullopt, {}}})
    CHECK(decode_upgrade_report(encode_upgrade_report(report)) == report);
  for (const auto* const text : {"", "[]", "{}", R"({"version": 4, "uptime_s": 1, "shards_behind": [70000]})"})
    CHECK_FALSE(decode_upgrade_report(text).has_value());
}

TEST_CASE("doctor warns of an upgrade that has waited for a week") {
  constexpr std::int64_t day = 86'400;
  CHECK(diagnose_upgrade(4, 6 * day).how == severity::ok);
  CHECK(diagnose_upgrade(4, 7 * day).how == severity::warn);
  CHECK(diagnose_upgrade(5, 7 * day).how == severity::warn);
  CHECK(diagnose_upgrade(queue::version_supported, 7 * day).how == severity::ok);
}
