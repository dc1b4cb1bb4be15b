// test/golden/format-N-queue-v12-workers: a running job with its worker, an ending with its kind and time, and
// republished jobs. BURROW_GOLDEN_WORKERS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_workers =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v12-workers";
const queue_ref worked_queue{"acme", "celery"};

replica_options workers_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 12;
  return out;
}

void send_named_task(direct_shard& shard, const std::string& name, bool is_retry) {
  queue::insert send;
  auto& item = send.items.emplace_back();
  item.body_size = 4;
  item.name = name;
  item.attributes.meta = {{"task", "shop.bill"}, {"task-id", "id-" + name}};
  if (is_retry) {
    item.attributes.meta.emplace(queue::retry_error_meta, "declined");
    item.hide = std::chrono::hours(2);
  }
  shard.run({worked_queue, {}, send}, {"body"});
}

queue::target start_named_task(direct_shard& shard, const std::string& name) {
  send_named_task(shard, name, false);
  queue::take claim;
  claim.hide = std::chrono::hours(2);
  claim.worker = "web1:7:ab";
  queue::target report{name, {}, {}, std::chrono::seconds(3)};
  report.guard.receipt = std::get<queue::take_reply>(shard.run({worked_queue, {}, claim})).items.at(0).claim;
  shard.pass(std::chrono::seconds(5));
  return report;
}

/// Never changed: what it leaves is in test/golden.
void play_workers(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, workers_shard());
  shard.run({{}, {}, queue::set_version{12}});
  queue::configure setup;
  setup.to.values.rules.keep_finished_s = 86'400;
  setup.to.named = bit_of(queue::setting::keep_finished);
  shard.run({worked_queue, {}, setup});
  shard.run({worked_queue, {}, queue::remove{{start_named_task(shard, "done")}}});
  shard.run({worked_queue, {}, queue::change{{start_named_task(shard, "running")}, {}, std::chrono::hours(2)}});
  send_named_task(shard, "waiting", true);
  send_named_task(shard, "hurried", true);
  shard.run({worked_queue, {}, queue::change{{{"hurried", {}}}, {}, duration{0}, {}, true}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of workers leave the same bytes today") {
  check_golden("BURROW_GOLDEN_WORKERS_WRITE", golden_workers, play_workers);
}

TEST_CASE("a golden shard has workers, running times and republished jobs") {
  const temp_directory copy;
  copy_files(golden_workers, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = workers_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto stored = [&](const char* name) {
    return std::get<queue::message_answer>(shard.ask({worked_queue, queue::get_message{name}}).first).item.value();
  };
  const auto holder = stored("running").notes.holder.value();
  CHECK(holder.worker == "web1:7:ab");
  CHECK(holder.heard - holder.started == std::chrono::seconds(3));
  CHECK(stored("hurried").notes.runs_now);
  CHECK(std::get<queue::stats_answer>(shard.ask({worked_queue, queue::queue_stats{}}).first).republished == 1);
  const auto ending = std::get<queue::jobs_answer>(shard.ask({worked_queue, queue::get_jobs{{"done"}, true}}).first)
                          .items.at(0)
                          .value();
  CHECK(ending.kind == "shop.bill");
  CHECK(ending.task_id == "id-done");
  CHECK(ending.running == std::chrono::seconds(3));
}

} // namespace burrow::test
