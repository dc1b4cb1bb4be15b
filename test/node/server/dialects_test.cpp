// What the node requires of every dialect in its list.
#include "actors/gateway/api/dialect.hpp"
#include "node/server/dialects.hpp"

#include <doctest/doctest.h>

#include <string>

namespace burrow {

TEST_CASE("the addresses of every dialect get the checks for listeners") {
  for (const auto& dialect : configured_dialects({})) {
    const std::string flag = "--" + std::string(dialect.description->name);
    CAPTURE(flag);
    CHECK(load_settings({flag, "127.0.0.1:9000"}, {}).ok());
    for (const char* refused : {"0.0.0.0:9000", "https://127.0.0.1:9000", "no port"})
      CHECK_FALSE(load_settings({flag, refused}, {}).ok());
  }
}

} // namespace burrow
