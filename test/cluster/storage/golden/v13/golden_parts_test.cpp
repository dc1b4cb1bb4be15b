// test/golden/format-N-queue-v13-parts: tallies, the records of parts, a trail, and both links of a message.
// BURROW_GOLDEN_PARTS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/queue/parts_commands.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_parts =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v13-parts";
const placed_queue golden_uploads{"uploads", {1}}, golden_scans{"pages", {1}}, golden_letters{"dead", {1}};

replica_options parts_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 13;
  return out;
}

std::vector<queue::message> claim_golden(direct_shard& shard, const placed_queue& from, std::uint32_t limit) {
  return std::get<queue::take_reply>(shard.run({from.ref(), {}, job_claim(limit)})).items;
}

queue::message split_golden(direct_shard& shard, const std::string& name, std::uint32_t total) {
  shard.run({golden_uploads.ref(), {}, job_insert(name, "body")}, {"body"});
  const auto change = round_change(claim_golden(shard, golden_uploads, 1).at(0), golden_scans, total);
  const auto parent = std::get<queue::targets_reply>(shard.run({golden_uploads.ref(), {}, change})).items.at(0).item;
  shard.run({golden_scans.ref(), {}, parts_insert(golden_uploads, parent.value(), 0, total)}, {"part"});
  shard.run({golden_scans.ref(), {}, queue::seal_parts{sender_of(golden_uploads, parent.value()), total}});
  return parent.value();
}

std::vector<queue::tally_report> golden_reports(direct_shard& shard) {
  return std::get<queue::tallies_answer>(shard.ask({{}, queue::list_tallies{}}).first).items;
}

/// Never changed: what it leaves is in test/golden.
void play_parts(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, parts_shard());
  shard.run({{}, {}, queue::set_version{13}});
  for (const placed_queue& source : {golden_uploads, golden_scans})
    shard.run({source.ref(), {}, dead_letter_change(golden_letters, 3)});
  shard.run({golden_uploads.ref(), {}, job_outcome_of(split_golden(shard, "waiting", 3), queue::job_outcome::wait)});
  const auto parts = claim_golden(shard, golden_scans, 2);
  shard.run({golden_scans.ref(), {}, job_outcome_of(parts.at(0), queue::job_outcome::done, "17")});
  shard.run({golden_scans.ref(), {}, job_outcome_of(parts.at(1), queue::job_outcome::reject)});
  shard.run({{}, {}, queue::report_parts{golden_reports(shard)}});
  const queue::message rejected = split_golden(shard, "rejected", 0);
  shard.run({golden_uploads.ref(), {}, job_outcome_of(rejected, queue::job_outcome::reject)});
  const queue::parent_address moved_to{golden_letters.name, {1}, rejected.id, rejected.revision + 2};
  shard.run({{}, {}, queue::revise_tallies{{{{golden_scans.ref(), rejected.parent.value().key}, 1, moved_to}}}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of parts leave the same bytes today") {
  check_golden("BURROW_GOLDEN_PARTS_WRITE", golden_parts, play_parts);
}

TEST_CASE("a golden parent resumes with the results of its parts") {
  const temp_directory copy;
  copy_files(golden_parts, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = parts_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto last = claim_golden(shard, golden_scans, 1).at(0);
  shard.run({golden_scans.ref(), {}, job_outcome_of(last, queue::job_outcome::done, "19")});
  shard.run({{}, {}, queue::report_parts{golden_reports(shard)}});
  const queue::parent_link link = claim_golden(shard, golden_uploads, 1).at(0).parent.value();
  CHECK(link.counts == queue::part_counts{3, 2, 1});
  const auto page = std::get<queue::parts_answer>(shard.ask({golden_scans.ref(), queue::list_parts{link.key}}).first);
  CHECK(page.items.at(0).job.result == "17");
  CHECK(page.items.at(1).job.dead_queue == "dead");
  const auto parents = shard.ask({{}, queue::check_parents{golden_reports(shard)}}).first;
  CHECK(std::get<queue::parents_answer>(parents).items == std::vector<queue::parent_check>(2));
}

} // namespace burrow::test
