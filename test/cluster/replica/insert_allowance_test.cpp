// What tenants may insert while the store is behind.
#include "cluster/replica/admission/insert_allowance.hpp"

#include <doctest/doctest.h>

TEST_CASE("insert allowance: a flood gets its rate, and a quiet tenant is never refused") {
  burrow::insert_allowance allowance;
  int flood_kib = 0, large_mib = 0;
  for (burrow::duration now{0}; now <= std::chrono::seconds(60); now += burrow::duration{100}) {
    large_mib += allowance.take("large", burrow::limits::mib, now) ? 1 : 0;
    CHECK_FALSE(allowance.take("huge", 4 * burrow::limits::mib, now));
    for (int n = 0; n < 100; ++n) flood_kib += allowance.take("flood", 1024, now) ? 1 : 0;
    CHECK(allowance.take("quiet", 2048, now));
  }
  CHECK(flood_kib == 65 * 64);
  CHECK(large_mib == 4);
}

TEST_CASE("insert allowance: many tenants together get the rate of the node") {
  burrow::insert_allowance allowance;
  const auto admitted_at = [&](std::chrono::seconds now) {
    int count = 0;
    for (int n = 0; n < 100; ++n) count += allowance.take(std::to_string(n), 256 * burrow::limits::kib, now) ? 1 : 0;
    return count;
  };
  CHECK(admitted_at(std::chrono::seconds(100)) == 20);
  CHECK(admitted_at(std::chrono::seconds(101)) == 4);
}
