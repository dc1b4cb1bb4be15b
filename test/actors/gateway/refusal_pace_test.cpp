#include "actors/gateway/access/refusal_pace.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;
using pace_time = refusal_pace::time;

TEST_CASE("a few refusals go at once, a flood has turns") {
  refusal_pace pace;
  const pace_time begin{1h};
  for (unsigned i = 0; i <= refusal_pace::saved_max; ++i) CHECK(pace.next(begin) <= 0ms);
  // 64 connections that ask again as soon as they are answered: each waits for the 63 others.
  for (int i = 1; i <= 64; ++i) CHECK(pace.next(begin) == i * refusal_pace::one_every);
  CHECK(pace.next(begin + 64ms) == refusal_pace::one_every);
  CHECK(pace.next(begin + 64ms, 17) == 18 * refusal_pace::one_every);
}

TEST_CASE("nobody waits for longer than the bound, and a flood is over when it ends") {
  refusal_pace pace;
  const pace_time begin{1h};
  for (int i = 0; i < 100'000; ++i) CHECK(pace.next(begin) <= refusal_pace::wait_max);
  CHECK(pace.next(begin) == refusal_pace::wait_max);
  CHECK(pace.next(begin + refusal_pace::wait_max + 10ms) <= 0ms);
}

} // namespace
} // namespace burrow::test
