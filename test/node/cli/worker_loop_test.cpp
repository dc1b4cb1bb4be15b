// The timing rules of `burrow work`, which test/workers cannot reach without luck.
#include "node/cli/commands/work/worker_loop.hpp"

#include <doctest/doctest.h>

#include <csignal>

namespace burrow::work {
namespace {

/// A response in which every entry has `status`, and which claims `ids` in one fifo group.
response reply_to(const request& sent, const std::vector<std::string>& ids = {}, int status = 204) {
  response reply;
  reply.status.code = 200;
  reply.is_fifo = true;
  reply.results.resize(sent.entries.size(), {{status}, "", 0});
  for (const auto& id : ids) reply.messages.push_back({id, "receipt", "", "", "group", "{}", "", 1});
  return reply;
}

/// Claims one job on its third attempt for each of `expired_claims`.
response third_attempts(const request& sent, const std::vector<std::uint64_t>& expired_claims,
                        std::uint64_t max_claims) {
  auto reply = reply_to(sent);
  reply.max_claims = max_claims;
  for (const auto count : expired_claims) {
    reply.messages.push_back({sent.key + std::to_string(reply.messages.size()), "receipt", "", "", "", "{}", "", 3});
    reply.messages.back().expired_claims = count;
  }
  return reply;
}

struct driven_loop {
  static loop_options options() {
    loop_options out;
    out.concurrency = 3;
    out.endpoints = 2;
    return out;
  }

  actions at(std::int64_t ms) { return loop.advance(now = instant{ms}); }
  request only_request(std::int64_t ms) {
    const auto todo = at(ms);
    REQUIRE(todo.requests.size() == 1);
    return todo.requests.front();
  }
  actions respond(const request& sent, response reply, std::int64_t ms) {
    loop.on_response(sent.via, std::move(reply), instant{ms});
    return at(ms);
  }
  /// Claims with a poll that is sent at 1 s and answered at `ms`.
  actions claim(const std::vector<std::string>& ids, std::int64_t ms) {
    const auto poll = only_request(1000);
    return respond(poll, reply_to(poll, ids), ms);
  }

  worker_loop loop{options()};
  instant now;
};

} // namespace

TEST_CASE_FIXTURE(driven_loop, "worker loop: a claim lasts from the sending of its last extension") {
  REQUIRE(claim({"a", "b", "c"}, 2000).starts.size() == 1);
  CHECK(loop.wake_at() == instant{11'000});
  const auto extension = only_request(11'000);
  CHECK(extension.entries.size() == 3);
  CHECK(respond(extension, reply_to(extension), 20'000).requests.empty());
  CHECK(at(40'999).cancels.empty());
  const auto expired = at(41'000);
  CHECK(expired.cancels == std::vector<std::uint64_t>{1});
  REQUIRE(expired.requests.size() == 1);
  CHECK(expired.requests[0].entries.size() == 2); // the rest of the group is released
  loop.on_result(1, {}, now);
  const auto ended = at(41'001);
  REQUIRE(ended.reports.size() == 1);
  CHECK(ended.reports[0].result == "lost");
  CHECK(ended.requests.empty());
}

TEST_CASE("worker loop: a named claim is extended every 30 s, and only a job that runs has a running time") {
  auto options = driven_loop::options();
  options.concurrency = 2;
  options.hide = duration{600'000};
  options.name = "web1";
  driven_loop driven{worker_loop{options}, {}};
  const auto poll = driven.only_request(1000);
  CHECK(poll.worker == "web1");
  auto reply = reply_to(poll, {"running", "waiting"});
  bool is_named = true, keeps_reports = true;
  SUBCASE("the queue keeps endings") {}
  SUBCASE("the queue keeps none") { keeps_reports = false; }
  SUBCASE("the node ignores the name") { is_named = false; }
  for (auto& message : reply.messages) {
    message.is_named = is_named;
    message.keeps_reports = keeps_reports;
  }
  REQUIRE(driven.respond(poll, reply, 2000).starts.size() == 1);
  const std::int64_t due = is_named ? 31'000 : 201'000;
  CHECK(driven.at(due - 1).requests.empty());
  const auto extension = driven.only_request(due);
  CHECK(extension.entries.at(0).running == (is_named ? std::optional{duration{29'000}} : std::nullopt));
  CHECK(!extension.entries.at(1).running);
  driven.loop.on_result(1, {}, instant{due + 500});
  const auto ran = driven.only_request(due + 900).entries.at(0).running;
  CHECK(ran == (is_named && keeps_reports ? std::optional{duration{29'500}} : std::nullopt));
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: an old claim is extended before its job starts") {
  const auto late = claim({"a", "b", "c"}, 60'000);
  CHECK(late.starts.empty());
  REQUIRE(late.requests.size() == 1);
  const auto& extension = late.requests[0];
  SUBCASE("it is still valid") { CHECK(respond(extension, reply_to(extension), 60'001).starts.size() == 1); }
  SUBCASE("it is stale") { CHECK(respond(extension, reply_to(extension, {}, 412), 60'001).starts.empty()); }
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a group continues only after the outcome is confirmed") {
  REQUIRE(claim({"a", "b", "c"}, 1001).starts.size() == 1);
  loop.on_result(1, {}, now);
  const auto finished = at(1002);
  CHECK(finished.starts.empty());
  REQUIRE(finished.requests.size() == 1);
  const auto& settlement = finished.requests[0];
  CHECK(settlement.limit == 1);
  SUBCASE("it is confirmed") { CHECK(respond(settlement, reply_to(settlement), 1003).starts.size() == 1); }
  SUBCASE("its receipt is stale") { CHECK(respond(settlement, reply_to(settlement, {}, 412), 1003).starts.empty()); }
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a claim keeps its key until its outcome is known") {
  const auto first = only_request(1000);
  response failed;
  SUBCASE("no response") {}
  SUBCASE("the claim alone failed") {
    failed = reply_to(first);
    failed.take_error = request_status{504};
  }
  CHECK(respond(first, failed, 1001).requests.empty());
  const auto second = only_request(loop.wake_at().ms);
  CHECK(!first.key.empty());
  CHECK(second.key == first.key);
  CHECK(second.endpoint != first.endpoint);
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: what a closed poll has claimed is released") {
  const auto poll = only_request(1000);
  loop.on_stop_signal(SIGTERM, now);
  CHECK(!at(1499).close_poll);
  CHECK(at(1500).close_poll);
  CHECK(respond(poll, reply_to(poll, {"a"}), 1502).starts.empty());
  const auto release = only_request(loop.wake_at().ms);
  REQUIRE(release.entries.size() == 1);
  CHECK(release.entries[0].result.kind == outcome::release);
  CHECK(release.limit == 0);
  CHECK(!loop.exit());
  CHECK(respond(release, reply_to(release), 2000).reports.empty());
  CHECK(loop.exit().value_or(loop_exit{1, ""}).code == 0);
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a signal that is delivered twice counts once") {
  REQUIRE(claim({"a", "b", "c"}, 1001).starts.size() == 1);
  loop.on_stop_signal(SIGTERM, now);
  loop.on_stop_signal(SIGTERM, instant{1010});
  CHECK(at(1010).cancels.empty());
  loop.on_stop_signal(SIGTERM, instant{1300});
  CHECK(at(1300).cancels.size() == 1);
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a refused outcome delays no claim, and is given up after the claim") {
  REQUIRE(claim({"a", "b", "c"}, 1001).starts.size() == 1);
  loop.on_result(1, {}, now);
  const auto first = only_request(1002);
  const auto refused = respond(first, reply_to(first, {}, 503), 1003);
  REQUIRE(refused.requests.size() == 1);
  CHECK(refused.requests[0].via == lane::poll);
  const auto second = only_request(loop.wake_at().ms);
  REQUIRE(second.entries.size() == 1);
  const auto expired = respond(second, reply_to(second, {}, 503), 31'000);
  REQUIRE(expired.reports.size() == 1);
  CHECK(expired.reports[0].result == "lost");
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a second suspect is released, and the next claim gets past it") {
  const auto poll = only_request(1000);
  const auto claimed = respond(poll, third_attempts(poll, {2, 2, 0}, 5), 1100);
  REQUIRE(claimed.starts.size() == 1);
  CHECK(claimed.starts[0].job == 3);
  const auto& release = claimed.requests.at(0);
  CHECK(release.entries.size() == 1);
  CHECK(release.limit == 0);
  CHECK(respond(release, reply_to(release), 1200).starts.size() == 1);
  SUBCASE("jobs beyond the free slots do not start") {
    const auto next = only_request(2100);
    CHECK(next.limit == 2);
    CHECK(respond(next, third_attempts(next, {0, 0}, 5), 2200).starts.size() == 1);
  }
  SUBCASE("two suspects run after the first") {
    loop.on_result(1, {}, now);
    const auto next = only_request(1300);
    CHECK(respond(next, third_attempts(next, {2, 2}, 5), 1400).starts.size() == 2);
  }
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a last attempt is not held beside a running suspect") {
  const auto poll = only_request(1000);
  const auto release = respond(poll, third_attempts(poll, {2, 2, 0}, 3), 1100).requests.at(0);
  CHECK(release.entries.size() == 2);
  CHECK(respond(release, reply_to(release), 1200).starts.empty());
  CHECK(at(loop.wake_at().ms).starts.size() == 1);
  CHECK(at(10'000).requests.empty());
  loop.on_result(1, {}, now);
  CHECK(only_request(10'001).limit > 0);
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: a suspect waits until the outcome of a last attempt is confirmed") {
  const auto poll = only_request(1000);
  const auto claimed = respond(poll, third_attempts(poll, {0}, 3), 1100);
  CHECK(claimed.starts.size() == 1);
  const auto& next = claimed.requests.at(0);
  CHECK(respond(next, third_attempts(next, {2}, 5), 1200).starts.empty());
  loop.on_result(1, {}, now);
  const auto ended = at(5000);
  CHECK(ended.starts.empty());
  const auto& done = ended.requests.at(0);
  CHECK(respond(done, reply_to(done), 5100).starts.size() == 1);
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: no job joins the last attempt of a suspect during its first hide") {
  const auto poll = only_request(1000);
  auto reply = third_attempts(poll, {0, 2, 2}, 3);
  reply.messages[0].attempt = 1;
  const auto release = respond(poll, reply, 1100).requests.at(0);
  REQUIRE(release.entries.size() == 2);
  CHECK(!release.entries[0].result.after);
  CHECK(release.limit == 0);
  CHECK(respond(release, reply_to(release), 1400).starts.size() == 1);
  const auto extension = only_request(30'000);
  CHECK(respond(extension, reply_to(extension), 30'001).requests.empty());
  CHECK(loop.wake_at() == instant{31'100});

  // The other suspect is released again, but it causes no second wait.
  const auto next = only_request(31'100);
  reply = third_attempts(next, {2, 0}, 3);
  reply.messages[1].attempt = 1;
  const auto claimed = respond(next, reply, 31'200);
  CHECK(claimed.starts.empty());
  const auto released = respond(claimed.requests.at(0), reply_to(claimed.requests.at(0)), 31'300);
  CHECK(released.requests.empty());
  loop.on_result(released.starts.at(0).job, {}, now);
  CHECK(only_request(31'301).limit == 3);
}

TEST_CASE_FIXTURE(driven_loop, "worker loop: the last attempt of a suspect waits in its queue for a young job") {
  const auto poll = claim({"young"}, 1100).requests.at(0);
  const auto release = respond(poll, third_attempts(poll, {2}, 3), 1200).requests.at(0);
  CHECK(release.entries.at(0).result.kind == outcome::release);
  CHECK(respond(release, reply_to(release), 1300).requests.empty());
  CHECK(at(5099).requests.empty());
  SUBCASE("the job ends") { loop.on_result(1, {}, now); }
  SUBCASE("the job becomes old") { now = loop.wake_at(); }
  const auto next = only_request(now.ms);
  CHECK(respond(next, third_attempts(next, {2}, 3), 5200).requests.empty());
  CHECK(at(5450).starts.size() == 1);
}

} // namespace burrow::work
