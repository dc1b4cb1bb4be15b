// Who sends no key yet, while identity is being prepared.
#include "actors/gateway/access/keyless_accounts.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace burrow;

TEST_CASE("while identity is prepared, it is counted who would be refused") {
  keyless_accounts seen;
  seen.note("shop", {1000});
  seen.note("shop", {5000});
  seen.note("bank", {2000});
  const auto all = seen.all({6000});
  REQUIRE(all.size() == 2);
  CHECK(all[1].name == "shop");
  CHECK(all[1].requests == 2);
  CHECK(all[1].last == instant{5000});
  CHECK(seen.all(instant{2000} + keyless_accounts::forgotten_after + duration{1}).size() == 1);
  // Strangers cannot fill the memory with names.
  for (std::size_t i = 0; i < 2 * keyless_accounts::accounts_max; ++i) seen.note("a" + std::to_string(i), {7000});
  CHECK(seen.all({7000}).size() == keyless_accounts::accounts_max);
}
