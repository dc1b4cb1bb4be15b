// The list of sessions that were signed out.
#include "actors/gateway/access/ended_sessions.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace burrow::test {
namespace {

session session_of(const char* key, std::int64_t until_s, std::uint32_t serial) {
  return {key, {}, {until_s * 1000}, serial};
}

TEST_CASE("a sign-out ends one session, and is forgotten when that would have expired") {
  ended_sessions ended;
  const auto entry = ended_sessions::entry_of(session_of("A", 100, 7));
  CHECK(ended.merge(entry, {0}));
  CHECK_FALSE(ended.merge(entry, {0}));
  CHECK(ended.contains(session_of("A", 100, 7)));
  for (const auto& other : {session_of("A", 100, 9), session_of("A", 99, 7), session_of("B", 100, 7)})
    CHECK_FALSE(ended.contains(other));
  CHECK_FALSE(ended.merge("\nx\n100 7\n100 7 \n100 -1 A\n200 7 cut", {0}));
  CHECK(ended.entries() == entry);
  CHECK_FALSE(ended.merge(entry, {100'000}));
  CHECK(ended.entries().empty());
}

TEST_CASE("the list is bounded per key, and no ended session comes back") {
  ended_sessions ended, copy;
  const auto nth = [](std::uint32_t n) { return session_of("A", 100 + n * 37 % 500, n + 1); };
  for (std::uint32_t n = 0; n < 500; ++n) ended.merge(ended_sessions::entry_of(nth(n)), {0});
  const auto entries = ended.entries();
  CHECK(static_cast<std::size_t>(std::ranges::count(entries, '\n')) <= ended_sessions::per_key_max);
  copy.merge(entries, {0});
  CHECK(copy.entries() == entries);
  for (std::uint32_t n = 0; n < 500; ++n) CHECK(copy.contains(nth(n)));
  CHECK_FALSE(copy.contains(session_of("A", 599, 1000)));
  CHECK_FALSE(copy.contains(session_of("B", 100, 1)));
}

} // namespace
} // namespace burrow::test
