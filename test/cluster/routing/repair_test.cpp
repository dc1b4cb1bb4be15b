// Partitioned queues whose shards have lost writes. A shard that missed a command is one to which it was not sent.
#include "cluster/queue/types/copy_command.hpp"
#include "cluster/routing/settings/repair_plan.hpp"
#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

using partitioning::layout_fault;
using fault_list = std::vector<layout_fault>;
constexpr std::uint64_t far_ahead = std::uint64_t{1} << 40;

/// Four partitions with one message each.
struct damaged_queue : routed_queue {
  damaged_queue()
      : routed_queue(4) {
    for (std::size_t n = 0; n < 4; ++n) insert(own, {{"old", key_in(n)}});
  }

  void store(shard_id where, queue::configure command) {
    operation what;
    what.queue = name;
    what.what = std::move(command);
    REQUIRE(expect<queue::settings_reply>(run_at(where, what)).problem == errc::ok);
  }
  void lose(shard_id where) { store(where, queue::erase_partition()); }
  void delete_on(const std::vector<shard_id>& shards) {
    auto ending = before.layout;
    ending.ending = true;
    ending.revision += far_ahead;
    for (const shard_id where : shards) store(where, queue::copy_of({}, ending));
  }
  void change_on(const std::vector<shard_id>& shards, const std::vector<shard_id>& to, std::uint64_t later_by) {
    auto changed = before;
    changed.layout.shards = to;
    changed.layout.keyed = 1;
    changed.layout.revision += later_by;
    changed.value.rules.partitions = static_cast<std::uint8_t>(to.size());
    for (const shard_id where : shards) store(where, queue::copy_of(changed.value, changed.layout));
  }
  shard_id unused_shard() const {
    shard_id out{1};
    while (before.layout.index_of(out)) ++out.value;
    return out;
  }

  /// Returns the fault of each round.
  fault_list repair() {
    fault_list faults;
    while (faults.size() < 5) {
      partitioning::shard_settings others;
      for (std::uint16_t n = 1; n <= 12; ++n)
        if (shard_id{n} != home()) others.emplace(shard_id{n}, settings_at({n}));
      const auto plan = partitioning::plan_repair(home(), settings_at(home()), others);
      if (plan.fault == layout_fault::none) break;
      faults.push_back(plan.fault);
      for (const auto& step : plan.steps)
        for (const shard_id where : step.shards) store(where, queue::copy_of(step.value, step.layout));
    }
    return faults;
  }
  /// Workers get this many messages, and no shard has others.
  void check_reachable(std::size_t count) {
    CHECK(stored() == count);
    auto& worker = add_dispatcher("b");
    std::size_t taken = 0;
    for (std::size_t n = 0; n <= count; ++n)
      taken += expect<queue::take_reply>(run(worker, claim_operation(10))).items.size();
    CHECK(taken == count);
  }

  const queue::settings_answer before = settings_at(home());
  const std::vector<shard_id> old = before.layout.shards;
};

TEST_CASE("repair: an intact queue needs none") { CHECK(damaged_queue().repair().empty()); }

TEST_CASE("repair: a deletion that any subset of the shards missed") {
  for (unsigned deleted = 1; deleted < 16; ++deleted) {
    CAPTURE(deleted);
    damaged_queue q;
    std::vector<shard_id> shards;
    for (std::size_t n = 0; n < 4; ++n)
      if ((deleted >> n & 1U) != 0) shards.push_back(q.old[n]);
    q.delete_on(shards);
    const bool home_knows = (deleted & 1U) != 0;
    const auto fault = home_knows ? layout_fault::stale_partition : layout_fault::lost_deletion;
    CHECK(q.repair() == (deleted == 15 ? fault_list{} : fault_list{fault}));
    q.check_reachable(home_knows ? 0 : 4 - shards.size());
  }
}

TEST_CASE("repair: a home that has lost everything") {
  damaged_queue q;
  q.lose(q.home());
  q.insert(q.add_dispatcher("c"), {{"since the loss"}});
  SUBCASE("gets its layout back") {
    CHECK(q.repair() == fault_list{layout_fault::stale_home});
    CHECK(q.layout() == q.before.layout);
    q.check_reachable(4);
  }
  SUBCASE("keeps its new messages if the queue was deleted") {
    q.delete_on({q.old[1]});
    CHECK(q.repair() == fault_list{layout_fault::stale_partition});
    q.check_reachable(1);
  }
}

TEST_CASE("repair: growth that the home or a partition missed") {
  damaged_queue q;
  auto grown = q.old;
  grown.push_back(q.unused_shard());
  SUBCASE("the home") {
    q.change_on({grown[4]}, grown, 1);
    CHECK(q.repair() == fault_list{layout_fault::stale_home});
  }
  SUBCASE("the partitions") {
    q.change_on({q.home()}, grown, 1);
    CHECK(q.repair() == fault_list{layout_fault::interrupted});
  }
  for (const shard_id shard : grown) CHECK(q.settings_at(shard).layout.shards == grown);
  q.check_reachable(4);
}

TEST_CASE("repair: partitions outside the layout are added to it") {
  damaged_queue q;
  const std::vector<shard_id> other{q.home(), q.unused_shard()};
  q.lose(q.home());
  SUBCASE("under a later revision") { q.change_on(other, other, far_ahead); }
  SUBCASE("under the same revision") { q.change_on(other, other, 0); }
  CHECK(q.repair() == fault_list{layout_fault::stray_partition});
  CHECK(q.layout().partitions() == 5);
  q.check_reachable(3);
}

TEST_CASE("repair: setting partitions after the loss of the home finds the old ones") {
  damaged_queue q;
  q.lose(q.home());
  q.leaders[q.old[1]] = q.leaders[q.old[2]] = q.leaders[q.old[3]] = q.leader_of(q.home()); // they would not be chosen
  CHECK(q.configure(q.add_dispatcher("c"), partitions_change(4)).problem == errc::ok);
  CHECK(q.layout().shards == q.old);
  CHECK(q.repair().empty());
  q.check_reachable(3);
}

TEST_CASE("repair: setting partitions overtakes tombstones that the home has lost") {
  damaged_queue q;
  q.lose(q.home());
  q.delete_on({q.old[1], q.old[2]});
  auto& client = q.add_dispatcher("c");
  const auto reply = q.configure(client, partitions_change(12));
  CHECK(reply.revision == q.settings_at(q.home()).revision);
  CHECK(q.repair().empty());
  for (std::size_t n = 0; n < 12; ++n) q.insert(client, {{"new", q.key_in(n)}});
  q.check_reachable(12);
}

} // namespace
} // namespace burrow::test
