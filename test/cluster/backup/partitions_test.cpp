// Backups and tenant restores of partitioned queues.
#include "cluster/backup/tenant_restore.hpp"
#include "cluster/queue/types/copy_command.hpp"
#include "test/cluster/backup/direct_cluster.hpp"

using namespace burrow;
using test::direct_cluster;

namespace {

using partition_bodies = std::vector<std::vector<std::string>>;

/// The backup says that the account has one shard, so the second partition is outside the account.
struct partitioned_backup {
  static constexpr placement::routing narrow{2, 1};
  direct_cluster cluster;
  shard_id home = placement::shards_of("shop", narrow).front(), other{static_cast<std::uint16_t>(3 - home.value)};
  queue_ref jobs = direct_cluster::queue_on(home), restored{"copy", jobs.queue};
  backup::tenant_restore_options options{"shop", "copy", direct_cluster::routing};

  partitioned_backup() { cluster.options.routing = narrow; }

  queue::settings_reply configure(shard_id shard, const queue_ref& name, const queue::configure& change) {
    return std::get<queue::settings_reply>(cluster.run(shard, {name, {}, change, queue::any_revision}));
  }
  queue::settings_reply raise(const queue_ref& name) {
    queue::configure change;
    change.to.named = queue::bit_of(queue::setting::partitions);
    change.to.values.rules.partitions = 2;
    change.new_shards = {shard_id{1}, shard_id{2}};
    return configure(placement::shard_of(name, direct_cluster::routing), name, change);
  }
  void partition(const queue_ref& name) {
    const auto raised = raise(name);
    REQUIRE(raised.layout.is_partitioned());
    REQUIRE(configure(raised.layout.shards[1], name, queue::copy_of(raised.value, raised.layout)).problem == errc::ok);
  }
  queue::settings_reply begin_deletion(const queue_ref& name) {
    queue::configure change;
    change.action = queue::configure_action::forget;
    change.deletes_queue = true;
    return configure(placement::shard_of(name, direct_cluster::routing), name, change);
  }
  void insert(shard_id shard, const std::string& body, const std::string& group = {}) {
    queue::insert command;
    auto& item = command.items.emplace_back();
    item.body_size = static_cast<std::uint32_t>(body.size());
    item.body_hash = hash_of(body);
    item.attributes.group = group;
    cluster.run(shard, {jobs, {}, command, queue::any_revision}, {body});
  }
  void fill() {
    partition(jobs);
    insert(home, "a1");
    insert(other, "b1");
    insert(other, "b2");
  }

  result<backup::tenant_restore_counts> restore(const backup::manifest& backup) {
    memory_store scratch;
    return backup::restore_tenant(cluster, cluster.target, backup, scratch, options);
  }
  /// Also checks that each partition has the home's layout.
  partition_bodies restored_bodies() {
    const auto layout_on = [&](shard_id shard) {
      return std::get<queue::settings_answer>(cluster.ask_on(shard, {restored, queue::get_settings{}}).first).layout;
    };
    const auto first = placement::shard_of(restored, direct_cluster::routing);
    const auto layout = layout_on(first);
    partition_bodies out;
    for (const auto shard : layout.is_partitioned() ? layout.shards : std::vector<shard_id>{first}) {
      CHECK((layout_on(shard) == layout));
      auto& bodies = out.emplace_back();
      const auto listed = cluster.ask_on(shard, {restored, queue::list_messages{}, queue::any_revision});
      for (const auto& body : listed.second) bodies.emplace_back(body.view());
    }
    return out;
  }
  static partition_bodies filled() { return {{"a1"}, std::vector<std::string>{"b1", "b2"}}; }
};

} // namespace

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore finds partitions outside the account's shards") {
  fill();
  const auto backup = cluster.back_up();
  CHECK(cluster.problems_of(backup).empty());
  const auto census = backup::take_census(cluster.target, backup, cluster.now(), test::unobserved).value().at("shop");
  CHECK(census.queues == 1);
  CHECK(census.messages == 3);
  for (int run = 0; run < 2; ++run) {
    const auto counts = restore(backup);
    REQUIRE(counts.ok());
    CHECK(counts->queues == 1);
    CHECK((restored_bodies() == filled()));
  }
}

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore merges partitions that the cluster does not allow") {
  fill();
  options.partitions_max = 1;
  REQUIRE(restore(cluster.back_up()).ok());
  CHECK((restored_bodies() == partition_bodies(1, {"a1", "b1", "b2"})));
}

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore places groups by the partitions of an existing queue") {
  configure(home, jobs, {});
  partition_bodies expected(2);
  for (const std::string body : {"1", "2"})
    for (const std::string group : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
      insert(home, group + body, group);
      expected[queue::partition_of(group, 2)].push_back(group + body);
    }
  REQUIRE((!expected[0].empty() && !expected[1].empty()));
  partition(restored);
  REQUIRE(restore(cluster.back_up()).ok());
  CHECK((restored_bodies() == expected));
}

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore completes the deletion of the old partitions") {
  fill();
  const auto backup = cluster.back_up();
  partition(restored);
  REQUIRE(begin_deletion(restored).layout.ending);
  REQUIRE(restore(backup).ok());
  CHECK((restored_bodies() == filled()));
}

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore leaves out the partitions of a deleted queue") {
  fill();
  configure(home, {"shop", jobs.queue + "-kept"}, {});
  REQUIRE(begin_deletion(jobs).layout.ending);
  const auto counts = restore(cluster.back_up());
  REQUIRE(counts.ok());
  CHECK(counts->messages == 0);
}

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore keeps partitions whose home was lost") {
  fill();
  configure(home, jobs, queue::erase_partition());
  REQUIRE(restore(cluster.back_up()).ok());
  auto expected = filled();
  expected.front().clear();
  CHECK((restored_bodies() == expected));
}

TEST_CASE_FIXTURE(partitioned_backup, "a tenant restore refuses a backup that lacks a partition") {
  fill();
  cluster.leaderless = {other};
  cluster.options.partial = true;
  const auto backup = cluster.back_up();
  cluster.leaderless.clear();
  CHECK(restore(backup).code() == errc::config_invalid);
}

TEST_CASE_FIXTURE(partitioned_backup, "a queue gets no partitions while a backup fixes its copies") {
  errc during = errc::ok;
  cluster.before_checkpoint = [&] { during = raise(jobs).problem; };
  cluster.back_up();
  CHECK(during == errc::busy);
  CHECK(raise(jobs).problem == errc::ok);
}
