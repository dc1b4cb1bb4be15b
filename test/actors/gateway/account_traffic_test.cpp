#include "actors/gateway/server/account_traffic.hpp"

#include <doctest/doctest.h>

namespace burrow {
namespace {

TEST_CASE("account traffic: later accounts share one set of counters, and failures take no place") {
  account_traffic table(2);
  traffic_meter meter;
  const auto request = [&](std::string_view account, traffic_meter::proof known_by) {
    meter.add(traffic_kind::requests, 1);
    meter.charge(table, account, known_by);
  };
  request("typo", traffic_meter::proof::none);
  request("%ff", traffic_meter::proof::success);
  request("", traffic_meter::proof::credential);
  CHECK(table.all().empty());
  request("a%20b", traffic_meter::proof::success);
  request("100%", traffic_meter::proof::credential);
  request("a%20b", traffic_meter::proof::none);
  for (const char* const late : {"c", "d", "e"}) request(late, traffic_meter::proof::credential);
  const auto totals = table.all();
  REQUIRE(totals.size() == 3);
  CHECK(totals.at("a b")[0] == 2);
  CHECK(totals.at("100%")[0] == 1);
  CHECK(totals.at("~other")[0] == 3);
  CHECK_FALSE(table.totals_of("c").has_value());
}

} // namespace
} // namespace burrow
