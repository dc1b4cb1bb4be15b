// test/golden/format-N-queue-v10-repairs: group_rate_burst, the retry of a group, an erased job, and two redriven dead
// letters of one name on their way to another shard. BURROW_GOLDEN_REPAIRS_WRITE=DIR writes the present form there.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_repairs =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v10-repairs";
const queue_ref repaired_queue{"acme", "orders"};

replica_options repairs_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 10;
  return out;
}

void run_repaired_job(direct_shard& shard, const std::string& id, queue::job_outcome outcome) {
  queue::insert send;
  send.items.emplace_back().body_size = 4;
  send.items.back().name = id;
  send.items.back().attributes.group = "ann";
  shard.run({repaired_queue, {}, send}, {"body"});
  queue::take claim;
  claim.hide = std::chrono::hours(2);
  queue::condition guard;
  guard.receipt = std::get<queue::take_reply>(shard.run({repaired_queue, {}, claim})).items.at(0).claim;
  shard.run({repaired_queue, {}, queue::settle{{{id, guard, outcome, claim.hide}}}});
}

/// Never changed: what it leaves is in test/golden.
void play_repairs(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, repairs_shard());
  shard.run({{}, {}, queue::set_version{10}});
  queue::configure setup;
  auto& rules = setup.to.values.rules;
  rules.keep_finished_s = 600;
  rules.groups = queue::group_mode::fair;
  rules.group_rate = 1;
  rules.group_rate_burst = 5;
  rules.dead_letter = {"dead", shard_id{1}, 3};
  setup.to.named = bit_of(queue::setting::groups) | bit_of(queue::setting::dead_letter) | later_settings_in(rules);
  shard.run({repaired_queue, {}, setup});
  run_repaired_job(shard, "erased", queue::job_outcome::done);
  shard.run({repaired_queue, {}, queue::erase_job{"erased"}});
  run_repaired_job(shard, "twice", queue::job_outcome::reject);
  run_repaired_job(shard, "twice", queue::job_outcome::reject);
  queue::redrive move;
  move.to = "elsewhere";
  move.to_shard = {2};
  const auto task = std::get<queue::task_reply>(shard.run({{"acme", "dead"}, {}, move})).task.id;
  shard.pass(std::chrono::seconds(1));
  shard.run({{"acme", "dead"}, {}, queue::redrive_step{task, UINT64_MAX, {}}});
  run_repaired_job(shard, "released", queue::job_outcome::release);
  shard.run({repaired_queue, {}, queue::retry_jobs{"ann"}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of repairs leave the same bytes today") {
  check_golden("BURROW_GOLDEN_REPAIRS_WRITE", golden_repairs, play_repairs);
}

TEST_CASE("a golden shard continues its repairs") {
  const temp_directory copy;
  copy_files(golden_repairs, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = repairs_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  shard.pass(std::chrono::seconds(3));
  const queue::get_jobs lookup{{"erased", "released"}};
  const auto jobs = std::get<queue::jobs_answer>(shard.ask({repaired_queue, lookup}).first).items;
  CHECK_FALSE(jobs.at(0).has_value());
  CHECK(jobs.at(1).value().state == queue::job_state::visible);
  const auto leaving = std::get<queue::leaving_answer>(shard.ask({{}, queue::list_leaving{{2}, {}}}).first).items;
  CHECK(leaving.at(0).naming == queue::dead_letter_name::kept);
  CHECK(leaving.at(1).naming == queue::dead_letter_name::lost);
  CHECK(leaving.at(1).what.name == "twice");
}

} // namespace burrow::test
