// The digests are those of the Python and JavaScript clients, so that HOST:* covers all workers of a host.
#include "node/cli/commands/work/worker_name.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <algorithm>

namespace burrow::work {

TEST_CASE("worker name: the default is HOST:PID:RANDOM") {
  const auto name = default_worker_name();
  CHECK(std::ranges::count(name, ':') == 2);
  CHECK(name.substr(name.find(':')).starts_with(":" + std::to_string(::getpid()) + ":"));
  CHECK(valid_worker_name(name) == name);
}

TEST_CASE("worker name: a chosen name changes only if a node would ignore it") {
  CHECK(valid_worker_name("").empty());
  CHECK(valid_worker_name("web 1:a") == "web 1:a");
  CHECK(valid_worker_name(std::string(64, 'a')) == std::string(64, 'a'));
  CHECK(valid_worker_name(" b\xc3\xbcro\r\n") == "_b_ro_~7012c2");
  CHECK(valid_worker_name(std::string(64, 'a') + "-1") == std::string(40, 'a') + "~aaaaaaaaaaaaaa-1~371a89");
}

} // namespace burrow::work
