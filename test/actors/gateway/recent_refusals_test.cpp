#include "actors/gateway/access/recent_refusals.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace burrow;

namespace {

constexpr std::int64_t minute = 60'000;
constexpr instant noon{1'900'000'800'000};

} // namespace

TEST_CASE("refusals are counted by account and reason, for an hour") {
  recent_refusals all;
  all.note("shop", refused_for::rate, noon);
  all.note("shop", refused_for::rate, noon + duration{minute});
  all.note("shop", refused_for::limit, noon + duration{30 * minute});
  all.note("bank", refused_for::rights, noon);
  CHECK(all.all(noon + duration{31 * minute}).at("shop") == recent_refusals::counts{0, 2, 1});
  const auto later = all.all(noon + duration{65 * minute});
  CHECK(later.at("shop") == recent_refusals::counts{0, 0, 1});
  CHECK(later.count("bank") == 0);
}

TEST_CASE("of too many accounts the one that was refused longest ago is forgotten") {
  recent_refusals all;
  for (std::size_t i = 0; i <= recent_refusals::accounts_max; ++i)
    all.note("a" + std::to_string(i), refused_for::rights, noon + duration{static_cast<std::int64_t>(i)});
  const auto known = all.all(noon + duration{minute});
  CHECK(known.size() == recent_refusals::accounts_max);
  CHECK(known.count("a0") == 0);
  CHECK(known.count("a1") == 1);
}
