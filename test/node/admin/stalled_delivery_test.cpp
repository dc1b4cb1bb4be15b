#include "node/admin/health/stalled_delivery.hpp"

#include <doctest/doctest.h>

namespace burrow {

TEST_CASE("a subscription is stalled if its due messages are left alone, or only claimed and returned") {
  const instant old{1'000}, recent{99'000}, now{100'000}, later{200'000};
  CHECK(is_stalled({.visible = 1, .oldest_visible = old}, now));
  CHECK(is_stalled({.visible = 1, .oldest_visible = recent, .minute = {.claimed = 600}}, now));
  CHECK(is_stalled({.claimed = 1, .minute = {.claimed = 600}}, now));
  CHECK(is_stalled({.visible = 1, .minute = {.claimed = 605, .deleted = 5}}, now));

  CHECK_FALSE(is_stalled({.visible = 1, .oldest_visible = recent}, now));
  CHECK_FALSE(is_stalled({.visible = 1, .oldest_visible = old, .is_paused = true}, now));
  CHECK_FALSE(is_stalled({.visible = 1, .oldest_visible = old, .rate_due = later}, now));
  CHECK_FALSE(is_stalled({.visible = 1, .blocked = 1, .oldest_visible = old}, now));
  CHECK_FALSE(is_stalled({.visible = 1, .oldest_visible = old, .minute = {.deleted = 1}}, now));
  CHECK_FALSE(is_stalled({.visible = 1, .claimed = 100, .oldest_visible = old, .minute = {.claimed = 600}}, now));
}

} // namespace burrow
