#include "cluster/identity/differences.hpp"

#include <doctest/doctest.h>

namespace burrow::identity {
namespace {

TEST_CASE("what was done to tenants and keys is said in a line for each") {
  page before;
  before.tenants.resize(2);
  before.tenants[0].name = "shop";
  before.tenants[1].name = "bank";
  before.credentials.resize(2);
  before.credentials[0].id = "BKA";
  before.credentials[0].label = "till-7";
  before.credentials[1].id = "BKB";
  CHECK(differences(before, before).empty());
  auto after = before;
  after.tenants[0].suspended = true;
  after.tenants.pop_back();
  after.credentials[0].disabled = true;
  after.credentials[1].sealed = "anew";
  after.credentials.emplace_back().id = "BKC";
  using lines = std::vector<std::string>;
  CHECK(differences(before, after) == lines{"tenant shop was suspended", "tenant bank was deleted",
                                            "key BKA (till-7) was disabled", "key BKC was created"});
  for (int i = 0; i < 9; ++i) after.credentials.emplace_back().id = "BKD" + std::to_string(i);
  CHECK(differences(before, after) == lines{"13 tenants and keys were changed at once"});
}

} // namespace
} // namespace burrow::identity
