// The rules of jobs with parts, one at a time. simulation_test.cpp mixes them.
#include "cluster/queue/records/part_records.hpp"
#include "test/support/queue/parts_commands.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;
using queue::job_outcome;

struct upload_fixture : parts_shards {
  placed_queue uploads{"uploads", {1}}, pages{"pages", {2}}, dead{"dead", {3}};

  upload_fixture() { run<queue::insert_reply>(uploads, job_insert("u", "document")); }
  upload_fixture(const upload_fixture&) = delete;
  upload_fixture& operator=(const upload_fixture&) = delete;
  ~upload_fixture() { CHECK(wrong == ""); }

  template <class Reply>
  Reply run(const placed_queue& to, queue::action command) {
    return std::get<Reply>(log(to.shard, {to.ref(), {}, std::move(command)}));
  }
  std::vector<queue::message> claim(const placed_queue& from, std::uint32_t limit = 1) {
    return run<queue::take_reply>(from, job_claim(limit)).items;
  }
  queue::target_result settle(const placed_queue& in, const queue::message& job, job_outcome outcome,
                              std::string result = {}) {
    return run<queue::targets_reply>(in, job_outcome_of(job, outcome, std::move(result))).items.at(0);
  }
  /// Claims the upload, and begins its round.
  queue::message begin(std::uint32_t total) {
    const auto begun = run<queue::targets_reply>(uploads, round_change(claim(uploads).at(0), pages, total));
    const queue::message parent = begun.items.at(0).item.value();
    key = parent.parent.value().key;
    return parent;
  }
  errc seal(const queue::message& parent, std::uint32_t total) {
    return run<queue::done_reply>(pages, queue::seal_parts{sender_of(uploads, parent), total}).problem;
  }
  /// Returns how many parts were inserted.
  std::size_t split(std::uint32_t total) {
    const queue::message parent = begin(total);
    std::size_t created = 0;
    for (std::uint32_t from = 0; from < total; from += 100) {
      const auto sent =
          run<queue::insert_reply>(pages, parts_insert(uploads, parent, from, std::min(from + 100, total)));
      created += static_cast<std::size_t>(
          std::ranges::count(sent.items, queue::insert_status::created, &queue::insert_result::status));
    }
    REQUIRE(seal(parent, total) == errc::ok);
    REQUIRE(settle(uploads, parent, job_outcome::wait).problem == errc::ok);
    return created;
  }
  queue::job_status upload() {
    return std::get<queue::jobs_answer>(ask(uploads.shard, {uploads.ref(), queue::get_jobs{{"u"}}}))
        .items.at(0)
        .value();
  }
  queue::stats_answer stats(const placed_queue& of) {
    return std::get<queue::stats_answer>(ask(of.shard, {of.ref(), queue::queue_stats{}}));
  }
  queue::parts_answer parts(std::uint32_t from = 0, std::optional<queue::part_state> state = {}) {
    return std::get<queue::parts_answer>(ask(pages.shard, {pages.ref(), queue::list_parts{key, from, state}}));
  }

  queue::parts_key key;
};

TEST_CASE_FIXTURE(upload_fixture, "parts: the parent resumes with the last part, and has used no attempt") {
  split(3);
  const auto claimed = claim(pages, 3);
  settle(pages, claimed.at(2), job_outcome::done, "2");
  settle(pages, claimed.at(0), job_outcome::done, "0");
  pass(1100ms);
  CHECK(upload().parts.value().counts == queue::part_counts{3, 2, 0});
  CHECK(claim(uploads).empty());
  CHECK(parts().items.at(1).job.state == queue::job_state::claimed);
  settle(pages, claimed.at(1), job_outcome::done, "1");
  pass(100ms);
  const queue::message parent = claim(uploads).at(0);
  CHECK(parent.claims == 1);
  CHECK(parent.parent.value().state == queue::parent_state::resumed);
  for (const auto& [number, part] : parts().items) CHECK(part.result == std::to_string(number));
  settle(uploads, parent, job_outcome::retry);
  pass(20s); // its back-off
  const queue::message again = claim(uploads).at(0);
  CHECK(again.parent.value().state == queue::parent_state::resumed);
  settle(uploads, again, job_outcome::done);
  pass(11s);
  CHECK(remains() == 0);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a total must match, and a wait needs one") {
  const queue::message job = claim(uploads).at(0);
  CHECK(settle(uploads, job, job_outcome::wait).problem == errc::parts_mismatch);
  const auto parent = run<queue::targets_reply>(uploads, round_change(job, pages)).items.at(0).item.value();
  CHECK(settle(uploads, parent, job_outcome::wait).problem == errc::parts_mismatch);
  run<queue::insert_reply>(pages, parts_insert(uploads, parent, 1, 3));
  CHECK(seal(parent, 2) == errc::parts_mismatch);
  CHECK(seal(parent, 3) == errc::parts_mismatch);
  run<queue::insert_reply>(pages, parts_insert(uploads, parent, 0, 1));
  CHECK(seal(parent, 3) == errc::ok);
  CHECK(run<queue::insert_reply>(pages, parts_insert(uploads, parent, 3, 4)).items.at(0).problem ==
        errc::parts_mismatch);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a request of an earlier claim is refused") {
  const queue::message crashed = begin(2);
  run<queue::insert_reply>(pages, parts_insert(uploads, crashed, 0, 1));
  pass(31s);
  CHECK(split(2) == 1);
  CHECK(run<queue::insert_reply>(pages, parts_insert(uploads, crashed, 1, 2)).problem == errc::receipt_stale);
  CHECK(parts().counts.total == 2U);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: waiting is no retry, and costs an entry every five minutes") {
  settle(uploads, claim(uploads).at(0), job_outcome::retry);
  pass(20s); // its back-off
  split(1);
  run<queue::done_reply>(uploads, queue::retry_jobs{});
  run<queue::done_reply>(uploads, queue::retry_jobs{"u"});
  pass(1min);
  const std::uint64_t before = entries;
  pass(58min);
  CHECK(entries - before <= 20); // the renewals, and the deadlines that they have postponed
  CHECK(upload().state == queue::job_state::delayed);
  CHECK(stats(uploads).retrying == 0);
  CHECK(stats(uploads).parts == queue::parts_summary{.waiting = 1});
  pass(2min);
  CHECK(stats(uploads).parts.stalled.value().id == "u");
  settle(pages, claim(pages).at(0), job_outcome::done);
  pass(1s);
  CHECK(stats(uploads).parts == queue::parts_summary{});
}

TEST_CASE_FIXTURE(upload_fixture, "parts: without reports the parent sends its parts again") {
  split(2);
  pass(2s);
  stop_for(pages.shard, 16min);
  pass(16min);
  CHECK(upload().state == queue::job_state::visible);
  CHECK_FALSE(upload().parts.has_value());
  CHECK(upload().last_error.value().text.starts_with("No report of its parts"));
  CHECK(split(2) == 0);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a purge fails the live parts, and keeps the results") {
  split(3);
  settle(pages, claim(pages).at(0), job_outcome::done, "0");
  run<queue::purge_reply>(pages, queue::purge{});
  pass(11s);
  CHECK(upload().parts.value().counts == queue::part_counts{3, 1, 2});
  CHECK(parts().items.at(0).job.result == "0");
  const auto listed = ask(pages.shard, {{}, queue::list_queues{"tenant", {}, {}, 10, true}});
  CHECK(std::get<queue::queues_answer>(listed).items.size() == 1); // its bytes must not be hidden
  CHECK(parts(0, queue::part_state::failed).items.at(0).job.state == queue::job_state::deleted);
  CHECK(split(3) == 2);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: only another body replaces a waiting parent") {
  split(2);
  CHECK(run<queue::insert_reply>(uploads, job_insert("u", "document")).items.at(0).problem == errc::ok);
  pass(11s);
  CHECK(upload().parts.has_value());
  CHECK(stats(pages).summary.visible == 2);
  run<queue::insert_reply>(uploads, job_insert("u", "another"));
  pass(11s);
  CHECK(upload().state == queue::job_state::visible);
  CHECK(stats(pages).summary.visible == 0);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: sending a waiting parent again ignores no part of the request") {
  run<queue::targets_reply>(uploads, queue::change{{{"u", {}}}, 5s, {}});
  split(1);
  queue::insert again = job_insert("u", "document");
  again.items.at(0).ttl = 1h;
  bool keeps_parts = false;
  SUBCASE("its ttl") { keeps_parts = true; }
  SUBCASE("its metadata") { again.items.at(0).attributes.meta["language"] = "de"; }
  SUBCASE("if_claimed") { again.waits_for_receipt = false; }
  const auto before = std::get<queue::message_answer>(ask(uploads.shard, {uploads.ref(), queue::get_message{"u"}}));
  CHECK(run<queue::insert_reply>(uploads, again).items.at(0).revision > before.item.value().revision);
  pass(1min);
  CHECK(upload().parts.has_value() == keeps_parts);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a merge can read its parts until it ends, even if it is replaced") {
  split(1);
  settle(pages, claim(pages).at(0), job_outcome::done);
  pass(1s);
  const queue::message merging = claim(uploads).at(0);
  run<queue::insert_reply>(uploads, job_insert("u", "another"));
  pass(20s);
  CHECK(parts().is_found);
  settle(uploads, merging, job_outcome::done);
  CHECK(split(1) == 1);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a parent that has resumed can only repeat failed parts") {
  split(1);
  bool has_failed = false;
  SUBCASE("none has failed") { settle(pages, claim(pages).at(0), job_outcome::done); }
  SUBCASE("one has") { has_failed = run<queue::purge_reply>(pages, queue::purge{}).count == 1; }
  pass(11s);
  const queue::message parent = claim(uploads).at(0);
  const auto problem_with = [&](const placed_queue& to) {
    return run<queue::targets_reply>(uploads, round_change(parent, to)).items.at(0).problem;
  };
  CHECK(problem_with(dead) == errc::parts_mismatch);
  CHECK(problem_with(pages) == (has_failed ? errc::ok : errc::parts_mismatch));
  CHECK(problem_with(dead) == errc::parts_mismatch);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: repeating a part that always fails backs off, and uses up the attempts") {
  run<queue::settings_reply>(uploads, dead_letter_change(dead, 3));
  for (std::uint32_t repeated = 0; repeated < 3; ++repeated) {
    CHECK(split(1) == 1);
    run<queue::targets_reply>(pages, queue::remove{{{claim(pages).at(0).shown_id(), {}}}});
    pass(100ms);
    CHECK(upload().attempts == repeated);
    CHECK((upload().state == queue::job_state::delayed) == (repeated > 0));
    CHECK(upload().last_error.has_value() == (repeated > 0));
    if (repeated > 0) run<queue::insert_reply>(uploads, job_insert("u", "document")); // changes nothing
    pass(1min);
  }
  const auto last = run<queue::targets_reply>(uploads, round_change(claim(uploads).at(0), pages));
  CHECK(last.items.at(0).problem == errc::parts_mismatch);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a parent does not back off beyond its ttl") {
  queue::insert brief = job_insert("u", "document");
  brief.items.at(0).ttl = 20s;
  run<queue::insert_reply>(uploads, brief);
  run<queue::settings_reply>(uploads, dead_letter_change(dead, 100));
  split(1);
  const auto fail_part = [&] {
    run<queue::targets_reply>(pages, queue::remove{{{claim(pages).at(0).shown_id(), {}}}});
    pass(100ms);
  };
  fail_part();
  split(1);
  pass(18500ms); // a back-off of a second no longer leaves time for a claim
  fail_part();
  pass(750ms);
  const queue::message last = claim(uploads).at(0);
  CHECK(run<queue::targets_reply>(uploads, round_change(last, pages)).items.at(0).problem == errc::parts_mismatch);
  CHECK(settle(uploads, last, job_outcome::retry).state == queue::settled_state::dead);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a dead parent keeps its tally, and a redriven part is live again") {
  SUBCASE("on another shard") {}
  SUBCASE("on the same shard") { dead.shard = uploads.shard; }
  const placed_queue dead_pages{"dead-pages", dead.shard};
  run<queue::settings_reply>(uploads, dead_letter_change(dead, 3));
  run<queue::settings_reply>(pages, dead_letter_change(dead_pages, 3));
  split(3);
  const auto claimed = claim(pages, 3);
  settle(pages, claimed.at(0), job_outcome::done, "0");
  for (const std::size_t number : {1U, 2U}) settle(pages, claimed.at(number), job_outcome::reject);
  pass(1s);
  settle(uploads, claim(uploads).at(0), job_outcome::reject);
  pass(3h);
  CHECK(parts().items.at(1).job.dead_queue == "dead-pages");
  queue::redrive first;
  first.limit = 1;
  run<queue::task_reply>(dead_pages, first);
  run<queue::task_reply>(dead, queue::redrive{});
  pass(20s);
  CHECK(parts().live == 1);
  CHECK(split(3) == 1);
  run<queue::task_reply>(dead_pages, queue::redrive{});
  pass(20s);
  CHECK(stats(pages).summary.visible == 3);
  CHECK(parts().live == 2); // the third is an ordinary job, because its number was sent again
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a result over the quota fails its part") {
  split(1);
  queue::settle report = job_outcome_of(claim(pages).at(0), job_outcome::done, std::string(1000, '1'));
  report.fallback.tenant_bytes_max = 1000;
  CHECK(run<queue::targets_reply>(pages, report).items.at(0).caveats == queue::caveat::result_omitted);
  CHECK(parts().counts == queue::part_counts{1, 0, 1});
}

TEST_CASE_FIXTURE(upload_fixture, "parts: a backup's hold delays reports and erasures") {
  split(1);
  log(uploads.shard, {{}, {}, queue::hold_arrivals{20s}});
  settle(pages, claim(pages).at(0), job_outcome::done);
  pass(19s);
  CHECK(upload().state == queue::job_state::delayed);
  pass(3s);
  log(pages.shard, {{}, {}, queue::hold_arrivals{20s}});
  settle(uploads, claim(uploads).at(0), job_outcome::done);
  pass(19s);
  CHECK(parts().is_found);
  pass(12s);
  CHECK_FALSE(parts().is_found);
}

TEST_CASE_FIXTURE(upload_fixture, "parts: lists and cancellation go in bounded steps") {
  checks_every_entry = false;
  split(2500);
  CHECK(parts(2350).items.size() == 100);
  CHECK(parts(2450).next == std::nullopt);
  const auto done = parts(0, queue::part_state::done);
  CHECK(done.items.empty());
  CHECK(done.next == 1001U);
  run<queue::targets_reply>(uploads, queue::remove{{{"u", {}}}});
  const std::uint64_t before = entries;
  pass(11s);
  CHECK(entries - before >= 4);
  CHECK(remains() == 0);
}

TEST_CASE("parts: an earlier version of the machine stores none") {
  parts_shards earlier(1, queue::version_0_9);
  const placed_queue jobs{"jobs", {1}};
  earlier.log(jobs.shard, {jobs.ref(), {}, job_insert("u", "document")});
  const auto job = std::get<queue::take_reply>(earlier.log(jobs.shard, {jobs.ref(), {}, job_claim()})).items.at(0);
  const auto reply = earlier.log(jobs.shard, {jobs.ref(), {}, round_change(job, jobs)});
  CHECK(std::get<queue::targets_reply>(reply).items.at(0).problem == errc::parts_unsupported);
}

} // namespace
} // namespace burrow::test
