// Requests that wait for a job to end, in the queue actor.
#include "test/support/actor/actor_world.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

struct running_job : actor_world {
  running_job() {
    queue::configure command;
    command.to.named = queue::bit_of(queue::setting::keep_finished);
    command.to.values.rules.keep_finished_s = 3600;
    send(jobs, command);
    put(jobs, "x");
    const auto number = take(jobs, 1, 10s);
    run(1s);
    REQUIRE(answer<queue::take_reply>(number) != nullptr);
    claim = *answer<queue::take_reply>(number);
  }

  std::uint64_t wait_for_end(duration wait) {
    return send(jobs, queue::get_jobs{{claim.items.at(0).shown_id()}}, wait);
  }
  [[nodiscard]] queue::job_state state_in(std::uint64_t number) const {
    REQUIRE(answer<queue::jobs_answer>(number) != nullptr);
    return answer<queue::jobs_answer>(number)->items.at(0).value().state;
  }

  queue::take_reply claim;
};

TEST_CASE_FIXTURE(running_job, "job waiters: neither inserts nor time make them read before their deadline") {
  const auto waiter = wait_for_end(10s);
  run(1s);
  const auto reads = metrics().questions_now();
  put(jobs, "y");
  run(5s);
  CHECK(metrics().questions_now() == reads);
  CHECK(result_of(waiter) == nullptr);
  run(5s);
  CHECK(state_in(waiter) == queue::job_state::claimed);
}

TEST_CASE_FIXTURE(running_job, "job waiters: they outlive a restart of the replica") {
  const auto waiter = wait_for_end(60s);
  run(1s);
  kill(replica_of(jobs));
  run(5s);
  CHECK(result_of(waiter) == nullptr);
  ack(jobs, claim);
  run(100ms);
  CHECK(state_in(waiter) == queue::job_state::done);
}

TEST_CASE_FIXTURE(running_job, "job waiters: on an idle shard they learn of an expiry within a second") {
  send(jobs, queue::change{{{claim.items.at(0).shown_id(), {}}}, 40s, {}});
  const auto waiter = wait_for_end(60s);
  run(39s);
  CHECK(result_of(waiter) == nullptr);
  run(2s);
  CHECK(state_in(waiter) == queue::job_state::expired);
}

} // namespace
} // namespace burrow::test
