// Access rules, and which tenants belong to a project.
#include "actors/gateway/access/keystone/access_rules.hpp"
#include "actors/gateway/access/keystone/project_tenants.hpp"

#include <doctest/doctest.h>

namespace burrow::keystone {
namespace {

TEST_CASE("keystone: the path of an access rule matches as in keystonemiddleware") {
  const auto matches = [](const std::string& pattern, const std::string& path) {
    return allows({{"GET", pattern}}, "GET", path);
  };
  for (const auto* pattern : {"/v2/queues/q1/messages", "/v2/queues/*/messages", "/v2/queues/{name}/messages", "/v2/**",
                              "/v2/queues/q*/*", "**/messages", "/v2/queues/q1/messages**", "/*/*/*1/m*s"})
    CHECK_MESSAGE(matches(pattern, "/v2/queues/q1/messages"), pattern);
  for (const auto* pattern : {"", "/v2/queues", "/v2/queues/*", "/v2/*/messages", "/v2/queues/q1*/messages",
                              "/v2/queues/q./messages", "/v2/queues/q1/messages/*", "/v2/{a/messages"})
    CHECK_FALSE_MESSAGE(matches(pattern, "/v2/queues/q1/messages"), pattern);
  CHECK(matches("/v1.0/p/q/~ack", "/v1.0/p/q/%7Eack"));
  CHECK_FALSE(matches("/v1.0/p/q/a", "/v1.0/p/q%2Fa"));
  CHECK_FALSE(allows({{"GET", "/**"}}, "POST", "/v2/queues"));
  CHECK_FALSE(allows({}, "GET", "/"));
  std::string expensive;
  for (int i = 0; i < 70; ++i) expensive += "**a";
  CHECK(matches(expensive, std::string(100, 'a')));
  CHECK_FALSE(matches(expensive, std::string(8000, 'a')));
}

TEST_CASE("keystone: a tenant of unknown origin is a project's only by its name, and no orphan if it has keys") {
  identity::tenant old;
  old.name = std::string(32, 'a');
  old.number = identity::tenant_number_min;
  identity::table all;
  CHECK(is_orphan(all, old));
  identity::page with_key{1, {}, {identity::credential{}}};
  with_key.credentials.front().tenant = old.number;
  all.apply(0, with_key);
  CHECK(may_be_project(old));
  CHECK_FALSE(is_orphan(all, old));
  auto confirmed = old, local = old, named = old;
  confirmed.project_name = "alpha";
  local.is_local = true;
  named.name = "shop";
  CHECK(is_orphan(all, confirmed));
  CHECK_FALSE(may_be_project(local));
  CHECK_FALSE(may_be_project(named));
}

TEST_CASE("keystone: a label follows the project's name unless an operator chose it") {
  identity::tenant one;
  one.label = "??????";
  CHECK(follow_project_name(one, "a"));
  CHECK_FALSE(follow_project_name(one, "a"));
  CHECK(follow_project_name(one, "b"));
  CHECK(one.label == "b");
  one.label = "ours";
  CHECK(follow_project_name(one, "c"));
  CHECK((one.label == "ours" && one.project_name == "c"));
}

} // namespace
} // namespace burrow::keystone
