// test/golden/format-N-queue-v6-jobs: what version 6 logs and stores for outcomes, back-off and rates.
// BURROW_GOLDEN_JOBS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const queue_ref jobs_queue{"acme", "jobs"};

replica_options jobs_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 6;
  return out;
}
std::string golden_jobs() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-jobs";
}

void send_job(direct_shard& shard, const char* name) {
  queue::insert post;
  post.waits_for_claim = true;
  auto& item = post.items.emplace_back();
  item.name = name;
  item.body_size = 5;
  item.body_hash = hash_of("hello");
  shard.run({jobs_queue, {}, std::move(post)}, {"hello"});
}

/// Never changed: what it leaves is in test/golden.
void play_jobs(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, jobs_shard());
  shard.run({{}, {}, queue::set_version{6}});
  queue::configure create;
  create.to.named = 0x03E20000; // dead_letter and the five settings of jobs
  auto& rules = create.to.values.rules;
  rules.dead_letter = {"dead", shard_id{1}, 3};
  rules.retry_delay_s = 600;
  rules.retry_delay_max_s = 6000;
  rules.rate = 1;
  rules.rate_period_s = 86'400;
  rules.rate_burst = 4;
  shard.run({jobs_queue, {}, create});
  for (const char* name : {"retried", "rejected", "released", "replaced"}) send_job(shard, name);
  queue::take all;
  all.limit = 4;
  all.hide = std::chrono::hours(1);
  const auto claimed = std::get<queue::take_reply>(shard.run({jobs_queue, {}, all})).items;
  queue::settle outcomes{{{"retried", {}, queue::job_outcome::retry, std::nullopt, "status 503"},
                          {"rejected", {}, queue::job_outcome::reject, std::nullopt, "no such customer"},
                          {"released", {}, queue::job_outcome::release, duration{0}}}};
  for (auto& one : outcomes.targets) one.guard.receipt = claimed.at(0).claim;
  shard.run({jobs_queue, {9, 1, 1, false}, outcomes});
  send_job(shard, "replaced");
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for jobs leave the same bytes today") {
  check_golden("BURROW_GOLDEN_JOBS_WRITE", golden_jobs(), play_jobs);
}

TEST_CASE("a golden shard still has the errors, the replacement and the rate of its jobs") {
  const temp_directory copy;
  copy_files(golden_jobs(), copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = jobs_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not == "");
  const auto read = [&](const char* queue_name, const char* id) {
    return std::get<queue::message_answer>(shard.ask({{"acme", queue_name}, queue::get_message{id}}).first)
        .item.value();
  };
  CHECK(read("jobs", "retried").last_error.value().text == "status 503");
  CHECK(read("dead", "rejected").dead_letter.value().reason == "rejected");
  CHECK(read("jobs", "released").claims == 0);
  CHECK(read("jobs", "replaced").rerun_at != no_instant);
  const auto stats = std::get<queue::stats_answer>(shard.ask({jobs_queue, queue::queue_stats{}}).first);
  CHECK(stats.summary.rate_due > stats.now + std::chrono::hours(23));
}

} // namespace burrow::test
