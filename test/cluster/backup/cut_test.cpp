// A message that moves between shards during a backup is in the backup once.
#include "cluster/backup/tenant_copy.hpp"
#include "test/cluster/backup/direct_cluster.hpp"

using namespace burrow;
using test::direct_cluster;

namespace {

constexpr auto cut_source = direct_cluster::source, cut_destination = direct_cluster::destination;

/// Checks that the backup verifies and has one message. Returns the shard of the queue that a restore puts it in.
shard_id only_message_in(direct_cluster& cluster, const backup::manifest& backup) {
  CHECK(cluster.problems_of(backup).empty());
  memory_store scratch;
  backup::damage_report damage;
  backup::tenant_copy copy(scratch, {"shop", {}}, damage);
  REQUIRE(copy.load(cluster.target, backup, test::unobserved).ok());
  std::vector<queue_ref> queues;
  const auto each = [&](const backup::staged_message& message) {
    queues.push_back(message.moved.to);
    CHECK(copy.read_body(message).ok());
    return result<void>{};
  };
  REQUIRE(copy.for_each_message(each).ok());
  REQUIRE(queues.size() == 1);
  return placement::shard_of(queues[0], direct_cluster::routing);
}

} // namespace

TEST_CASE("a backup has a moving message once at every step of its move") {
  direct_cluster cluster;
  cluster.insert(direct_cluster::queue_on(cut_source), "m");
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_source);
  cluster.dead_letter_one();
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_destination);
  REQUIRE(cluster.deliver(false));
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_destination);
  REQUIRE(cluster.deliver());
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_destination);
}

TEST_CASE("nothing arrives until the last checkpoint of a backup exists") {
  direct_cluster cluster;
  cluster.insert(direct_cluster::queue_on(cut_source), "m");
  cluster.dead_letter_one();
  cluster.lagging = {cut_destination};
  cluster.before_checkpoint = [&] { REQUIRE_FALSE(cluster.deliver()); };
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_destination);
  CHECK(cluster.deliver());
}

TEST_CASE("a backup includes a move that happens between two holds") {
  direct_cluster cluster;
  cluster.insert(direct_cluster::queue_on(cut_source), "m");
  cluster.lagging = {cut_source};
  bool moved = false;
  cluster.after_command = [&](const backup::shard_command& sent) {
    const bool holds = std::get<queue::hold_arrivals>(sent.command.what).length > duration{0};
    if (!holds || sent.shard != cut_source || std::exchange(moved, true)) return;
    cluster.dead_letter_one();
    REQUIRE(cluster.deliver());
  };
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_destination);
}

TEST_CASE("a backup starts again if a message arrives after its hold has expired") {
  direct_cluster cluster;
  cluster.insert(direct_cluster::queue_on(cut_source), "m");
  cluster.dead_letter_one();
  cluster.lagging = {cut_destination};
  int attempts = 0;
  cluster.before_checkpoint = [&] {
    cluster.pass(backup::hold_length);
    if (++attempts == 1) REQUIRE(cluster.deliver());
  };
  CHECK(only_message_in(cluster, cluster.back_up()) == cut_destination);
  CHECK(attempts == 2);
}

TEST_CASE("verification finds shards that were copied at different moments") {
  direct_cluster cluster;
  cluster.insert(direct_cluster::queue_on(cut_source), "m");
  const auto before = cluster.back_up();
  cluster.dead_letter_one();
  REQUIRE(cluster.deliver());
  const auto after = cluster.back_up();
  for (const auto stale : {cut_source, cut_destination}) {
    auto mixed = after;
    mixed.shards[stale.value] = before.shards[stale.value];
    cluster.target.objects[backup::state_name(after.id, stale, 0)].swap(
        cluster.target.objects[backup::state_name(before.id, stale, 0)]);
    const auto problems = cluster.problems_of(mixed);
    REQUIRE(problems.size() == 1);
    CHECK(problems[0].ends_with(stale == cut_source ? "has not sent" : "in neither shard"));
    cluster.target.objects[backup::state_name(after.id, stale, 0)].swap(
        cluster.target.objects[backup::state_name(before.id, stale, 0)]);
  }
}

TEST_CASE("a backup names a shard without a leader and leaves it out only on request") {
  direct_cluster cluster;
  cluster.leaderless = {cut_destination};
  const auto refused = backup::create_backup(cluster, cluster.target, cluster.options);
  REQUIRE(refused.code() == errc::unavailable);
  CHECK(refused.error().context.find("shard 2") != std::string::npos);
  CHECK(cluster.target.objects.empty());
  cluster.options.partial = true;
  CHECK(cluster.back_up().missing == std::vector{cut_destination});
}
