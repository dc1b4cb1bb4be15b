#include "node/admin/queues/account_views.hpp"
#include "node/admin/common/node_history.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using json = nlohmann::ordered_json;

TEST_CASE("a node's figures are differences over its own time, and none where it was started in between") {
  const json before{{"uptime_s", 10}, {"cpu_s", 1}, {"requests", 100}, {"inserted", 50}, {"taken", 0}};
  const json now{{"uptime_s", 15}, {"cpu_s", 3.5},      {"requests", 600}, {"inserted", 60},      {"taken", 5},
                 {"resident", 7},  {"disk_total", 900}, {"disk_used", 40}, {"requests_failed", 0}};
  const auto point = point_between(before, now);
  REQUIRE(point);
  CHECK(*point == node_point{0.5F, 7, 40, 100, 0, 2, 1});
  CHECK_FALSE(point_between(now, before));
}

TEST_CASE("a page of accounts has the tenants that hold nothing, each on one page, and the refusals of all nodes") {
  usage_page page;
  page.accounts["b"] = {2, 30, 400};
  page.next = "m";
  const auto tenant = [](const char* name, bool suspended) {
    auto out = std::make_shared<identity::tenant>();
    out->name = name;
    out->suspended = suspended;
    out->queues = 7;
    return out;
  };
  settings with;
  with.stored_bytes = 900;
  const auto out =
      accounts_json(page, "a", {tenant("a", false), tenant("c", true), tenant("z", false)},
                    {R"({"b": [1, 0, 2]})", R"({"b": [0, 5, 0], "x": [1, 1, 1]})", "", "none"}, with, nullptr);
  REQUIRE(out["accounts"].size() == 2);
  const auto& first = out["accounts"][0];
  CHECK(first["account"] == "b");
  CHECK(first["messages"] == 30);
  CHECK(first["refused"] == json{{"rights", 1}, {"rate", 5}, {"limit", 2}});
  CHECK(first["limits"]["stored_bytes"] == 900);
  CHECK(first["limits"]["requests"].is_null());
  const auto& second = out["accounts"][1];
  CHECK(second["account"] == "c");
  CHECK(second["suspended"] == true);
  CHECK(second["limits"]["queues"] == 7);
  CHECK(out["next"] == "m");
}
