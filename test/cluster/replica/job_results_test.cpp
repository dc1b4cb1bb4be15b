// Results on their way through a replica.
#include "cluster/storage/memory_store.hpp"
#include "test/support/cluster/direct_shard.hpp"

namespace burrow::test {
namespace {

struct results_fixture {
  const queue_ref name{"acme", "exports"};
  memory_store data;
  direct_shard shard{data, options()};
  queue::settle outcomes;

  static replica_options options() {
    replica_options out{shard_id{1}, node_id{77}, false, nullptr};
    out.version_known = queue::version_supported;
    out.bounds.log_bytes_max = 1;
    return out;
  }

  void start_jobs(std::uint32_t count) {
    queue::configure setup;
    setup.to.named = bit_of(queue::setting::keep_finished);
    setup.to.values.rules.keep_finished_s = 60;
    shard.run({name, {}, setup});
    queue::insert send;
    for (std::uint32_t n = 0; n < count; ++n) send.items.emplace_back().body = n;
    shard.run({name, {}, send}, std::vector<std::string>(count));
    queue::take claim;
    claim.limit = count;
    claim.hide = std::chrono::minutes(1);
    const auto claimed = std::get<queue::take_reply>(shard.run({name, {}, claim}));
    for (const auto& job : claimed.items) {
      auto& report = outcomes.targets.emplace_back();
      report.id = job.shown_id();
      report.guard.receipt = job.claim;
      report.result.assign(queue::job_result_bytes_max, '1');
    }
  }

  queue::job_status last_job(direct_shard& reader) const {
    const queue::get_jobs request{{outcomes.targets.back().id}, true};
    return std::get<queue::jobs_answer>(reader.ask({name, request}).first).items.at(0).value();
  }
};

} // namespace

TEST_CASE_FIXTURE(results_fixture, "results: a full batch of the largest fits into an entry, and survives a restart") {
  start_jobs(100);
  shard.run({name, {}, outcomes});
  direct_shard restarted(data, options());
  REQUIRE(restarted.why_not.empty());
  CHECK(last_job(restarted).result.size() == queue::job_result_bytes_max);
}

TEST_CASE_FIXTURE(results_fixture, "results: a log of large entries is cut before it has the usual number") {
  start_jobs(32);
  constexpr std::size_t entries = 22; // of 2 MiB
  for (std::size_t n = 0; n < entries; ++n) shard.run({name, {}, outcomes});
  shard.pass(duration{100});
  CHECK(data.size(family::raft_log) < entries / 2);
}

TEST_CASE_FIXTURE(results_fixture, "results: on a low disk a job is done without its result") {
  start_jobs(1);
  shard.set_disk_low(true);
  shard.run({name, {}, outcomes});
  const auto job = last_job(shard);
  CHECK(job.state == queue::job_state::done);
  CHECK(job.result.empty());
  CHECK(job.result_omitted == queue::result_omission::low_disk);
}

} // namespace burrow::test
