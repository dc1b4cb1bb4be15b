// test/golden/format-N-queue-v7-jobs: what version 7 logs and stores for turns of groups, retries and the ttl of jobs.
// BURROW_GOLDEN_PROGRESS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const queue_ref progress_queue{"acme", "jobs"};

replica_options progress_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 7;
  return out;
}
std::string golden_progress() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v7-jobs";
}

void send_in_own_group(direct_shard& shard, const char* name) {
  queue::insert post;
  auto& item = post.items.emplace_back();
  item.name = item.attributes.group = name;
  item.body_size = 5;
  item.body_hash = hash_of("hello");
  shard.run({progress_queue, {}, std::move(post)}, {"hello"});
}

/// Never changed: what it leaves is in test/golden.
void play_progress(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, progress_shard());
  shard.run({{}, {}, queue::set_version{7}});
  queue::configure create;
  create.to.named = 0x00240001; // default_ttl, groups and retry_delay
  auto& rules = create.to.values.rules;
  rules.default_ttl_s = 600;
  rules.groups = queue::group_mode::fifo;
  rules.retry_delay_s = 900;
  shard.run({progress_queue, {}, create});
  for (const char* name : {"running", "retried", "replaced"}) send_in_own_group(shard, name);
  queue::take all;
  all.limit = 3;
  all.hide = std::chrono::hours(2);
  all.batching = queue::group_batching::by_group;
  all.outlives_ttl = true;
  queue::condition receipt;
  receipt.receipt = std::get<queue::take_reply>(shard.run({progress_queue, {}, all})).items.at(0).claim;
  queue::settle outcomes;
  outcomes.targets.push_back({"retried", receipt, queue::job_outcome::retry});
  shard.run({progress_queue, {}, outcomes});
  send_in_own_group(shard, "replaced");
  rules.default_ttl_s = 3600;
  shard.run({progress_queue, {}, create});
  shard.run({progress_queue, {}, queue::retry_jobs{}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for job progress leave the same bytes today") {
  check_golden("BURROW_GOLDEN_PROGRESS_WRITE", golden_progress(), play_progress);
}

TEST_CASE("a golden shard still has its turns of groups, and a job that outlives its ttl") {
  const temp_directory copy;
  copy_files(golden_progress(), copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = progress_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not == "");
  const auto running =
      std::get<queue::message_answer>(shard.ask({progress_queue, queue::get_message{"running"}}).first).item.value();
  CHECK(running.outlives_ttl);
  CHECK(running.expires == running.created + std::chrono::hours(1));
  queue::take rest;
  rest.limit = 3;
  rest.hide = std::chrono::seconds(1);
  const auto taken = std::get<queue::take_reply>(shard.run({progress_queue, {}, rest})).items;
  REQUIRE(taken.size() == 2);
  CHECK(taken[0].name == "replaced");
  CHECK(taken[1].lateness == queue::late_retry::shortened);
}

} // namespace burrow::test
