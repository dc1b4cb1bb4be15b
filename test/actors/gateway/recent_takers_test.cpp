#include "actors/gateway/server/recent_takers.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace burrow;

TEST_CASE("who takes from many queues pushes out no other account's takers") {
  recent_takers all;
  std::int64_t at = 1;
  const auto take = [&](const queue_ref& from) { all.note(from, {"key", "127.0.0.1", {}, 1, {at++}}); };
  const auto is_known = [&](const queue_ref& which) { return !all.of(recent_takers::name_hash(which)).empty(); };
  const queue_ref quiet{"quiet", "jobs"};
  take(quiet);
  for (int i = 0; i < 5000; ++i) {
    const queue_ref one{"loud", "q" + std::to_string(i)};
    take(one);
    REQUIRE(is_known(one));
  }
  CHECK(is_known(quiet));
  CHECK_FALSE(is_known({"loud", "q0"}));
}

TEST_CASE("a taker is told with what it was given, and the claims that end last") {
  recent_takers all;
  const queue_ref jobs{"acme", "jobs"};
  for (std::int64_t i = 1; i <= 40; ++i)
    all.note(jobs, {"key", "127.0.0.1", {claim_id{static_cast<std::uint64_t>(i)}, {1000 + i}}, 2, {i}});
  const auto told = all.of(recent_takers::name_hash(jobs));
  REQUIRE(told.size() == 1);
  CHECK(told[0].messages == 80);
  CHECK(told[0].first.ms == 1);
  CHECK(told[0].last.ms == 40);
  for (const auto& one : told[0].claims) CHECK(one.until.ms > 1024);
}

TEST_CASE("an empty poll shows a named worker, and the longest silent one makes room") {
  recent_takers all;
  const queue_ref jobs{"acme", "jobs"};
  for (std::int64_t i = 0; i < 1100; ++i) {
    all.note(jobs, {"key", "127.0.0.1", {}, 0, {2 * i + 1}, "steady"});
    all.note(jobs, {"key", "127.0.0.1", {}, 0, {2 * i + 2}, "brief-" + std::to_string(i)});
  }
  const auto [workers, forgotten] = all.workers_of(recent_takers::name_hash(jobs));
  CHECK(forgotten.ms == 202);
  CHECK(workers.size() == recent_takers::workers_max);
  CHECK(std::ranges::count(workers, "steady", &recent_takers::worker::name) == 1);
  CHECK(std::ranges::count(workers, "brief-0", &recent_takers::worker::name) == 0);
  CHECK(all.of(recent_takers::name_hash(jobs)).empty());
}

TEST_CASE("an account has the workers of all its queues, and each once") {
  recent_takers all;
  all.note({"acme", "jobs"}, {"key", "127.0.0.1", {}, 0, {1}, "both"});
  all.note({"acme", "mail"}, {"key", "127.0.0.1", {}, 0, {2}, "one"});
  all.note({"acme", "mail"}, {"key", "127.0.0.1", {}, 0, {3}, "both"});
  all.note({"other", "jobs"}, {"key", "127.0.0.1", {}, 0, {4}, "stranger"});
  const auto list = all.workers_of(recent_takers::name_hash({"acme", {}}));
  REQUIRE(list.workers.size() == 2);
  CHECK(list.workers[0].name == "both");
  CHECK(list.workers[0].queues.size() == 2);
  CHECK(list.forgotten == no_instant);
}

TEST_CASE("the workers of a node are limited, but every queue keeps some") {
  recent_takers all;
  const auto remembered_of = [&](const queue_ref& queue) {
    for (std::size_t i = 0; i < recent_takers::workers_max; ++i)
      all.note(queue, {"key", "127.0.0.1", {}, 0, {1}, std::to_string(i)});
    return all.workers_of(recent_takers::name_hash(queue)).workers.size();
  };
  for (std::size_t i = 0; i < recent_takers::node_workers_max / recent_takers::workers_max; ++i)
    REQUIRE(remembered_of({"loud", std::to_string(i)}) == recent_takers::workers_max);
  CHECK(remembered_of({"quiet", "jobs"}) == recent_takers::workers_min);
}
