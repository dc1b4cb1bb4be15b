// test/golden/format-N-queue-v11-diagnostics: a job with a stack and the reason for its release, and a dead letter with
// a stack. BURROW_GOLDEN_DIAGNOSTICS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_diagnostics =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v11-diagnostics";
const queue_ref diagnosed_queue{"acme", "bills"};

replica_options diagnostics_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 11;
  return out;
}

queue::message claim_diagnosed_job(direct_shard& shard) {
  queue::take claim;
  claim.hide = std::chrono::hours(2);
  return std::get<queue::take_reply>(shard.run({diagnosed_queue, {}, claim})).items.at(0);
}

void settle_diagnosed_job(direct_shard& shard, queue::job_outcome outcome) {
  const auto job = claim_diagnosed_job(shard);
  queue::settle_target report{job.name, {}, outcome};
  report.guard.receipt = job.claim;
  if (outcome == queue::job_outcome::release) {
    report.reason = "unknown task";
  } else {
    report.error = "declined";
    report.stack = "bill.py:7 in charge";
  }
  shard.run({diagnosed_queue, {}, queue::settle{{report}}});
}

/// Never changed: what it leaves is in test/golden.
void play_diagnostics(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, diagnostics_shard());
  shard.run({{}, {}, queue::set_version{11}});
  queue::configure setup;
  setup.to.values.rules.dead_letter = {"dead", shard_id{1}, 3};
  setup.to.named = bit_of(queue::setting::dead_letter);
  shard.run({diagnosed_queue, {}, setup});
  for (const char* const name : {"rejected", "released"}) {
    queue::insert send;
    send.items.emplace_back().body_size = 4;
    send.items.back().name = name;
    shard.run({diagnosed_queue, {}, send}, {"body"});
  }
  settle_diagnosed_job(shard, queue::job_outcome::reject);
  settle_diagnosed_job(shard, queue::job_outcome::retry);
  shard.pass(std::chrono::minutes(1));
  settle_diagnosed_job(shard, queue::job_outcome::release);
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of diagnostics leave the same bytes today") {
  check_golden("BURROW_GOLDEN_DIAGNOSTICS_WRITE", golden_diagnostics, play_diagnostics);
}

TEST_CASE("a golden shard has stacks, and a reason until the next claim") {
  const temp_directory copy;
  copy_files(golden_diagnostics, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = diagnostics_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto stored = [&](const queue_ref& holder, const char* name) {
    return std::get<queue::message_answer>(shard.ask({holder, queue::get_message{name}}).first).item.value();
  };
  CHECK(stored({"acme", "dead"}, "rejected").last_error.value().stack == "bill.py:7 in charge");
  CHECK(stored(diagnosed_queue, "released").notes.release_reason == "unknown task");
  const auto job = claim_diagnosed_job(shard);
  CHECK(job.notes.release_reason.empty());
  CHECK(job.last_error.value().stack == "bill.py:7 in charge");
}

} // namespace burrow::test
