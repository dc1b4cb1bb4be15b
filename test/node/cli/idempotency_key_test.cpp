#include "node/cli/client/idempotency_key.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <set>

namespace burrow::test {
namespace {

std::int64_t wall_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

TEST_CASE("a generated idempotency key is the time and 80 random bits") {
  const auto before = wall_ms();
  std::set<std::string> random_parts;
  for (int n = 0; n < 100; ++n) {
    const auto key = new_idempotency_key();
    REQUIRE(key.size() == 32);
    const std::int64_t time = std::stoll(key.substr(0, 12), nullptr, 16);
    CHECK(time >= before);
    CHECK(time <= wall_ms());
    random_parts.insert(key.substr(12));
  }
  CHECK(random_parts.size() == 100);
}

} // namespace
} // namespace burrow::test
