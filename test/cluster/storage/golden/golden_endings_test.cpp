// test/golden/format-N-queue-v9-endings: a result, an omitted one, a dead letter's ending, and a job with progress.
// BURROW_GOLDEN_ENDINGS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_endings =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v9-endings";
const queue_ref exports_queue{"acme", "exports"};
const std::vector<std::string> export_ids{"done", "over quota", "rejected", "running"};

replica_options endings_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 9;
  return out;
}

/// Never changed: what it leaves is in test/golden.
void play_endings(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, endings_shard());
  shard.run({{}, {}, queue::set_version{9}});
  queue::configure setup;
  using queue::setting;
  setup.to.named = bit_of(setting::keep_finished) | bit_of(setting::keep_finished_bytes) | bit_of(setting::dead_letter);
  auto& rules = setup.to.values.rules;
  rules.keep_finished_s = 10;
  rules.keep_finished_bytes = 100'000;
  rules.dead_letter = {"dead", shard_id{1}, 3};
  shard.run({exports_queue, {}, setup});
  for (const auto& id : export_ids) {
    queue::insert send;
    send.items.emplace_back().body_size = 4;
    send.items.back().name = id;
    shard.run({exports_queue, {}, send}, {"body"});
  }
  queue::take claim;
  claim.limit = 10;
  claim.hide = std::chrono::hours(2);
  queue::condition guard;
  guard.receipt = std::get<queue::take_reply>(shard.run({exports_queue, {}, claim})).items.at(0).claim;
  shard.run({exports_queue, {}, queue::change{{{"done", guard, "99"}, {"running", guard, "40"}}, {}, claim.hide}});
  const queue::settle outcomes{{{.id = "done", .guard = guard, .result = "[17]"},
                                {.id = "over quota", .guard = guard, .result = std::string(200, '1')},
                                {"rejected", guard, queue::job_outcome::reject, {}, "no such report"}},
                               {.tenant_bytes_max = 100}};
  shard.run({exports_queue, {}, outcomes});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of endings leave the same bytes today") {
  check_golden("BURROW_GOLDEN_ENDINGS_WRITE", golden_endings, play_endings);
}

TEST_CASE("a golden shard has its endings") {
  const temp_directory copy;
  copy_files(golden_endings, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = endings_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto jobs =
      std::get<queue::jobs_answer>(shard.ask({exports_queue, queue::get_jobs{export_ids, true}}).first).items;
  CHECK(jobs.at(0).value().result == "[17]");
  CHECK(jobs.at(1).value().result_omitted == queue::result_omission::quota);
  CHECK(jobs.at(2).value().dead_reason == "rejected");
  CHECK(jobs.at(2).value().last_error.value().text == "no such report");
  CHECK(jobs.at(3).value().progress == "40");
  shard.pass(std::chrono::seconds(12));
  const auto stats = std::get<queue::stats_answer>(shard.ask({exports_queue, queue::queue_stats{}}).first);
  CHECK(stats.summary.endings.count == 0);
}

} // namespace burrow::test
