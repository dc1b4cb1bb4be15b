#include "cluster/routing/watch_rule.hpp"

#include <doctest/doctest.h>

namespace burrow::partitioning {

TEST_CASE("watch rule: other zones wait 50 ms from the last break, while the own zone takes") {
  watch_rule rule;
  rule.local_demand(duration{5'000});
  CHECK_FALSE(rule.due(true).has_value());
  CHECK_FALSE(rule.due(false).has_value());
  rule.takeable(duration{5'010});
  rule.takeable(duration{5'020});
  CHECK(rule.due(true) == duration{5'010});
  CHECK(rule.due(false) == duration{5'060});
  rule.emptied();
  rule.takeable(duration{5'040});
  CHECK(rule.due(false) == duration{5'090});
}

TEST_CASE("watch rule: the head start ends one second after the own zone's last take") {
  watch_rule rule;
  rule.local_demand(duration{5'000});
  rule.takeable(duration{5'990});
  CHECK(rule.due(false) == duration{6'000});
}

} // namespace burrow::partitioning
