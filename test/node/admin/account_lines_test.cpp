// Jobs of accounts that wait for one background thread.
#include "node/admin/common/account_lines.hpp"

#include <doctest/doctest.h>

#include <future>

namespace burrow {

TEST_CASE("many jobs of an account wait for a background thread, and accounts take turns") {
  background_thread thread(4);
  account_lines lines(thread);
  std::promise<void> open, finished;
  REQUIRE(thread.add([&] { open.get_future().wait(); }));
  std::string order;
  std::size_t refused = 0;
  const auto job = [&](char name) {
    return [&, name](bool runs) {
      if (!runs) return static_cast<void>(++refused);
      order += name;
      if (order.size() == account_lines::waiting_max + 1) finished.set_value();
    };
  };
  for (std::size_t n = 0; n <= account_lines::waiting_max; ++n) lines.add("ann", job('a'));
  lines.add("bob", job('b'));
  CHECK(refused == 1);
  open.set_value();
  finished.get_future().wait();
  thread.stop();
  CHECK(order.starts_with("aba"));
  lines.add("ann", job('a'));
  CHECK(refused == 2);
}

} // namespace burrow
