// Listing and erasing endings.
#include "test/cluster/queue/endings_fixture.hpp"

namespace burrow::test {

TEST_CASE_FIXTURE(endings_fixture, "ending list: a filter examines a limited number of endings") {
  put(named({"cancelled"}));
  run_one<queue::targets_reply>(queue::remove{{{"cancelled", {}}}});
  pass(1s);
  finish_many(1500);
  const auto first = ask<queue::endings_answer>(queue::list_endings{job_state::deleted});
  CHECK(first.items.empty());
  REQUIRE(first.next);
  const auto second = ask<queue::endings_answer>(queue::list_endings{job_state::deleted, first.next});
  CHECK(second.items.at(0).position.id == "cancelled");
  CHECK_FALSE(second.next.has_value());
}

TEST_CASE_FIXTURE(endings_fixture, "ending list: large results make a page short, and it loads in a few rounds") {
  for (int n = 0; n < 20; ++n) {
    pass(1ms);
    settle({{start(std::to_string(n), std::string(queue::job_result_bytes_max, '1'))}});
  }
  state.is_cold = [] { return true; };
  state.forget_loaded();
  for (int round = 0; round < 8; ++round)
    state.load(queue::ask(shard, now, {ref, queue::list_endings{}}, state).missing);
  const auto page = ask<queue::endings_answer>(queue::list_endings{});
  CHECK(page.items.size() == 16);
  CHECK(page.items.at(0).position.id == "19");
  CHECK(page.next.value().id == "4");
}

TEST_CASE_FIXTURE(endings_fixture, "ending list: it omits what is too old, before any sweep") {
  settle({{start("old")}});
  pass(30s);
  settle({{start("new")}});
  pass(31s);
  const auto page = ask<queue::endings_answer>(queue::list_endings{.limit = 1});
  CHECK(page.items.at(0).position.id == "new");
  CHECK_FALSE(page.next.has_value());
}

TEST_CASE_FIXTURE(endings_fixture, "ending list: an erasure refuses a live job, and leaves nothing of a finished one") {
  const queue::settle outcome{{start("job", "personal")}};
  const queue::erase_job erasure{"job"};
  CHECK(run_one<queue::done_reply>(erasure).problem == errc::already_exists);
  SUBCASE("in the entry that ends it") { run({{ref, {}, outcome}, {ref, {}, erasure}}); }
  SUBCASE("later") {
    settle(outcome);
    run({{ref, {}, erasure}});
  }
  CHECK(std::get<queue::done_reply>(last.replies.back()).problem == errc::ok);
  CHECK(state_of("job") == "unknown");
  CHECK(account_bytes() == 0);
  CHECK(run_one<queue::done_reply>(erasure).problem == errc::message_not_found);
  CHECK(check() == "");
}

} // namespace burrow::test
