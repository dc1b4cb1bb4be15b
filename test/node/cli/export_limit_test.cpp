#include "node/cli/transfer/export_limit.hpp"

#include <doctest/doctest.h>

using namespace burrow;

TEST_CASE("an export of one partition ends after the messages that it had") {
  export_limit limit(1, 1500);
  limit.add_page(1000);
  CHECK_FALSE(limit.is_reached());
  limit.add_page(1000);
  CHECK(limit.is_reached());
  CHECK_FALSE(export_limit(1, 0).is_reached());
}

TEST_CASE("new messages of one partition do not end the export of another") {
  export_limit limit(2, 25);
  // The first partition is full of new, small messages, and a page of the second has room for ten.
  for (int round = 0; round < 3; ++round) {
    limit.add_page(1000);
    CHECK_FALSE(limit.is_reached());
    limit.add_page(10);
  }
  CHECK(limit.is_reached());
}
