#include "cluster/routing/jobs/job_lookup.hpp"
#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

struct queue_with_endings : routed_queue {
  queue_with_endings() {
    queue::queue_rules rules;
    rules.keep_finished_s = 3600;
    set_rule(own, queue::setting::keep_finished, rules);
  }

  [[nodiscard]] operation lookup(duration wait = duration{0}) const {
    operation read;
    read.what = queue::get_jobs{{job_id}};
    read.wait = wait;
    return read;
  }
  static queue::job_status job_in(const operation_result& outcome) {
    return expect<queue::jobs_answer>(outcome).items.at(0).value();
  }
  void send_to(std::size_t partition) { insert(own, {{"body", key_in(partition), job_id}}); }
  void cancel() { run_body(own, queue::remove{{{job_id, {}}}}); }

  std::string job_id = key_in(1);
};

TEST_CASE_FIXTURE(queue_with_endings, "job lookup: a live job wins, and otherwise the latest ending") {
  for (const std::size_t partition : {1U, 4U, 0U}) {
    send_to(partition);
    CHECK(job_in(run(add_dispatcher(), lookup())).state == queue::job_state::visible);
    pass(duration{1000});
    const instant cancelled_at = now();
    cancel();
    CHECK(job_in(run(own, lookup())).ended >= cancelled_at);
  }
}

TEST_CASE_FIXTURE(queue_with_endings, "job lookup: a live job in the likely partition costs one read") {
  send_to(1);
  sent.clear();
  CHECK_FALSE(job_in(run(own, lookup())).has_ended());
  CHECK(sent.size() == 1);
}

TEST_CASE_FIXTURE(queue_with_endings, "job lookup: a silent partition fails it unless the job is live") {
  fail_at<queue::get_jobs>(shard(3), {});
  CHECK(error_code(run(own, lookup())) == errc::not_leader);
  send_to(2);
  CHECK_FALSE(job_in(run(own, lookup())).has_ended());
  cancel();
  CHECK(error_code(run(own, lookup())) == errc::not_leader);
}

TEST_CASE_FIXTURE(queue_with_endings, "job lookup: it waits only in the job's partition, also after growth") {
  send_to(2);
  const auto waiting = submit(own, lookup(duration{60'000})), leaving = submit(own, lookup(duration{60'000}));
  settle();
  CHECK(held_parts() == 2);
  CHECK(waiters.empty());
  withdraw(own, leaving);
  configure(own, partitions_change(8));
  settle();
  CHECK(held_parts() == 1);
  CHECK(result_of(waiting) == nullptr);
  cancel();
  settle();
  REQUIRE(result_of(waiting) != nullptr);
  CHECK(job_in(*result_of(waiting)).state == queue::job_state::deleted);
}

TEST_CASE_FIXTURE(queue_with_endings, "job lookup: an erasure reaches every partition, or fails") {
  for (const std::size_t partition : {1U, 3U}) {
    send_to(partition);
    cancel();
  }
  SUBCASE("all respond") {
    CHECK(expect<queue::endings_answer>(run_body(own, queue::list_endings{})).items.size() == 2);
    CHECK(expect<queue::done_reply>(run_body(own, queue::erase_job{job_id})).problem == errc::ok);
    CHECK(expect<queue::endings_answer>(run_body(own, queue::list_endings{})).items.empty());
  }
  SUBCASE("one is silent") {
    fail_at<queue::erase_job>(shard(3), {});
    CHECK(error_code(run_body(own, queue::erase_job{job_id})) == errc::unavailable);
  }
  SUBCASE("the job is live in another") {
    send_to(2);
    CHECK(expect<queue::done_reply>(run_body(own, queue::erase_job{job_id})).problem == errc::already_exists);
  }
}

TEST_CASE_FIXTURE(queue_with_endings, "job lookup: a list fails if a partition is silent") {
  fail_at<queue::list_endings>(shard(3), {});
  CHECK(error_code(run_body(own, queue::list_endings{})) == errc::not_leader);
}

TEST_CASE("job lookup: a list does not pass the partition that has examined least") {
  const auto ending_at = [](std::int64_t ms) { return queue::listed_ending{{{ms}}, {}}; };
  queue::endings_answer total;
  partitioning::merge_endings(total, {{ending_at(9), ending_at(2)}}, 10);
  partitioning::merge_endings(total, {{ending_at(7)}, ending_at(5).position}, 10);
  CHECK(total == queue::endings_answer{{ending_at(9), ending_at(7)}, ending_at(5).position});
  partitioning::merge_endings(total, {{ending_at(8)}}, 2);
  CHECK(total == queue::endings_answer{{ending_at(9), ending_at(8)}, ending_at(8).position});
}

} // namespace
} // namespace burrow::test
