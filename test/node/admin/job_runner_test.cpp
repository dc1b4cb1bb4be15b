// The runner of background jobs. A sleep of `forever` ends only if the runner interrupts it.
#include "node/admin/common/job_runner.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <latch>

using namespace burrow;

namespace {

constexpr std::chrono::hours forever{24};

job::clock::time_point job_deadline() { return job::clock::now() + forever; }

void sleep_until_cancelled(job& self) { self.sleep_for(forever); }

bool await_finish(job& started) {
  return !started.await_progress(~std::uint64_t{0}, job_deadline()) && started.is_finished();
}

} // namespace

TEST_CASE("job runner: a long job does not delay another") {
  job_runner runner(2);
  const auto slow = runner.start(sleep_until_cancelled);
  const auto quick = runner.start([](job& self) { self.add_progress(7); });
  REQUIRE(slow);
  REQUIRE(quick);
  CHECK(await_finish(*quick));
  CHECK(quick->progress() == 7);
  CHECK_FALSE(quick->is_cancelled());
  CHECK_FALSE(slow->is_finished());
}

TEST_CASE("job runner: cancel interrupts one job, and all its later sleeps") {
  std::atomic<int> interrupted{0};
  job_runner runner(2);
  const auto other = runner.start_permanent(sleep_until_cancelled);
  const auto cancelled = runner.start_permanent([&](job& self) {
    self.add_progress(1);
    for (int i = 0; i < 3; ++i) interrupted += self.sleep_for(forever) ? 0 : 1;
  });
  REQUIRE(cancelled->await_progress(0, job_deadline()));
  cancelled->cancel();
  CHECK(await_finish(*cancelled));
  CHECK(interrupted == 3);
  CHECK_FALSE(other->is_cancelled());
}

TEST_CASE("job runner: each wake ends one sleep, even if it comes first") {
  std::latch first_wake{1};
  job_runner runner(1);
  const auto counter = runner.start_permanent([&](job& self) {
    first_wake.wait();
    while (self.sleep_for(forever)) self.add_progress(1);
  });
  counter->wake();
  first_wake.count_down();
  CHECK(counter->await_progress(0, job_deadline()));
  counter->wake();
  CHECK(counter->await_progress(1, job_deadline()));
  CHECK_FALSE(counter->await_progress(2, job::clock::now() + std::chrono::milliseconds(20)));
  runner.stop();
  CHECK(counter->progress() == 2);
}

TEST_CASE("job runner: a sleep lasts until its deadline") {
  job alone;
  const auto deadline = job::clock::now() + std::chrono::milliseconds(5);
  CHECK(alone.sleep_until(deadline));
  CHECK((job::clock::now() >= deadline));
}

TEST_CASE("job runner: the limit counts only running jobs") {
  job_runner runner(1);
  for (int round = 0; round < 20; ++round) {
    const auto running = runner.start(sleep_until_cancelled);
    REQUIRE(running);
    CHECK_FALSE(runner.start(sleep_until_cancelled));
    running->cancel();
    REQUIRE(await_finish(*running));
  }
}

TEST_CASE("job runner: a finished job has released its captures") {
  job_runner runner(1);
  auto resource = std::make_shared<int>(1);
  const std::weak_ptr<int> watched = resource;
  const auto started =
      runner.start_permanent([held = std::move(resource)](job& self) { self.add_progress(held ? 1 : 0); });
  REQUIRE(await_finish(*started));
  CHECK(watched.expired());
}

TEST_CASE("job runner: stop cancels all jobs before it waits for any, and refuses new ones") {
  std::latch all_cancelled{3};
  std::atomic<int> refused{0};
  job_runner runner(8);
  for (int i = 0; i < 3; ++i)
    runner.start_permanent([&](job& self) {
      sleep_until_cancelled(self);
      all_cancelled.arrive_and_wait();
      refused += runner.start(sleep_until_cancelled) ? 0 : 1;
    });
  runner.stop();
  CHECK(refused == 3);
  CHECK_FALSE(runner.start(sleep_until_cancelled));
}

TEST_CASE("job runner: the destructor stops the jobs") {
  std::shared_ptr<job> started;
  {
    job_runner runner(1);
    started = runner.start_permanent(sleep_until_cancelled);
  }
  CHECK(started->is_cancelled());
  CHECK(started->is_finished());
}
