// Restoring one queue, continuing an interrupted restore, and restarting the ttls of a restored store.
#include "cluster/backup/restore.hpp"
#include "cluster/backup/restore_journal.hpp"
#include "cluster/replica/recovery/repair.hpp"
#include "cluster/replica/recovery/restart_ttls.hpp"
#include "test/cluster/backup/direct_cluster.hpp"

using namespace burrow;
using namespace std::chrono_literals;
using test::direct_cluster;

namespace {

struct queue_restore_fixture {
  using bodies = std::vector<std::string>;
  direct_cluster cluster;
  queue_ref jobs = direct_cluster::queue_on(direct_cluster::source);
  queue_ref dead = direct_cluster::queue_on(direct_cluster::destination);

  /// Takes the steps of a node. With `is_interrupted`, it stops after the first batch.
  result<backup::tenant_restore_counts> restore(const queue_ref& source, const queue_ref& destination,
                                                bool is_interrupted = false) {
    backup::tenant_restore_options options{.tenant = source.tenant,
                                           .as = destination.tenant,
                                           .routing = direct_cluster::routing,
                                           .queue = source.queue,
                                           .as_queue = destination.queue};
    cluster.on_report = [=](const backup::job_progress& progress) {
      return is_interrupted && progress.done > 0 ? result<void>(backup::stopped) : result<void>{};
    };
    backup::restore_journal journal(cluster, options);
    REQUIRE(journal.open(0, false).ok());
    const auto chosen = journal.choose_backup(cluster.target, "");
    if (!chosen) return chosen.error();
    if (const auto prepared = journal.prepare(chosen->id); !prepared) return prepared.error();
    memory_store scratch;
    auto counts = backup::restore_tenant(cluster, cluster.target, *chosen, scratch, options);
    if (counts) REQUIRE(journal.finish().ok());
    cluster.on_report = [](const backup::job_progress&) { return result<void>{}; };
    return counts;
  }

  /// Each of them fills a batch.
  void insert_large(std::string_view letters) {
    for (const char letter : letters) cluster.insert(jobs, std::string(600'000, letter));
  }
  /// Returns the first letter of each body.
  std::string consume(const queue_ref& name) {
    std::string letters;
    for (const auto& body : cluster.bodies_in(name)) letters += body.front();
    cluster.take(name, queue::take_action::remove, 100);
    return letters;
  }
};

} // namespace

TEST_CASE_FIXTURE(queue_restore_fixture, "a queue restore adds only what the queue lacks") {
  for (const auto* body : {"removed", "claimed", "visible"}) cluster.insert(jobs, body);
  cluster.insert(dead, "of another queue");
  cluster.back_up();
  cluster.take(jobs, queue::take_action::remove, 1);
  cluster.take(jobs, queue::take_action::claim, 1, 1h);
  cluster.take(dead, queue::take_action::remove, 1);
  cluster.insert(jobs, "newer");
  CHECK(restore(jobs, jobs)->present == 2);
  CHECK(cluster.bodies_in(jobs) == bodies{"claimed", "visible", "newer", "removed"});
  CHECK(cluster.bodies_in(dead).empty());
  CHECK(restore(jobs, jobs)->messages == 0);
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a queue restore finds a dead letter on its way and after it") {
  cluster.insert(jobs, "dead");
  cluster.back_up();
  cluster.dead_letter_one();
  CHECK(restore(jobs, jobs)->messages == 0);
  REQUIRE(cluster.deliver());
  CHECK(restore(jobs, jobs)->messages == 0);
  CHECK(restore(jobs, {jobs.tenant, "copy"})->messages == 1);
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a message that was moving in the backup belongs to its target queue") {
  cluster.insert(jobs, "moving");
  cluster.insert(dead, "stored");
  cluster.dead_letter_one();
  cluster.back_up();
  CHECK(restore(jobs, {"copy", jobs.queue})->messages == 0);
  CHECK(restore(dead, {"copy", dead.queue})->messages == 2);
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a queue restore needs only the shards of its queue") {
  cluster.insert(jobs, "kept");
  cluster.leaderless = {direct_cluster::destination};
  cluster.options.partial = true;
  cluster.back_up();
  cluster.leaderless.clear();
  CHECK(restore(jobs, dead)->messages == 1);
  CHECK(restore(dead, dead).code() == errc::config_invalid);
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a continued queue restore leaves out what workers have consumed") {
  insert_large("abcd");
  cluster.back_up();
  cluster.take(jobs, queue::take_action::remove, 3);
  REQUIRE(restore(jobs, jobs, true).code() == backup::stopped);
  CHECK(consume(jobs) == "da");
  const auto counts = restore(jobs, jobs);
  CHECK(consume(jobs) == "bc");
  CHECK((counts->messages == 3 && counts->restored_earlier == 1 && counts->present == 1));
  CHECK(restore(jobs, jobs)->messages == 4);
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a restore continues after other restores and a newer backup") {
  insert_large("abc");
  cluster.back_up();
  const queue_ref first{"first", ""}, second{"second", ""}, tenant{jobs.tenant, ""};
  const bool is_interrupted[] = {true, true, false};
  std::map<tenant_id, std::string> processed;
  for (const bool stops : is_interrupted) {
    for (const auto& account : {first, second}) {
      CHECK(restore(tenant, account, stops).ok() == !stops);
      processed[account.tenant] += consume({account.tenant, jobs.queue});
    }
    insert_large("x");
    cluster.pass(1s);
    cluster.back_up();
  }
  CHECK(processed["first"] == "abc");
  CHECK(processed["second"] == "abc");
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a restore does not continue if its messages would go to other shards") {
  insert_large("ab");
  const auto backup = cluster.back_up();
  backup::tenant_restore_options options{"shop", "copy", direct_cluster::routing};
  options.earlier_plan.placement = hash128{1, 2};
  memory_store scratch;
  CHECK(backup::restore_tenant(cluster, cluster.target, backup, scratch, options).code() == errc::config_invalid);
  CHECK(consume({"copy", jobs.queue}).empty());
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a restore whose progress was unknown when another one began is refused") {
  insert_large("ab");
  cluster.back_up();
  const queue_ref tenant{jobs.tenant, ""}, copy{"copy", ""};
  REQUIRE(restore(tenant, copy, true).code() == backup::stopped);
  cluster.leaderless = {direct_cluster::destination};
  queue_ref other = jobs; // it and its default dead-letter queue must avoid that shard
  const auto is_on_source = [&](const std::string& name) {
    return placement::shard_of({jobs.tenant, name}, direct_cluster::routing) == direct_cluster::source;
  };
  for (int n = 0; n < 100 && !(is_on_source(other.queue) && is_on_source(other.queue + "-dead")); ++n)
    other.queue = "other" + std::to_string(n);
  CHECK(restore(jobs, other).ok());
  cluster.leaderless.clear();
  CHECK(restore(tenant, copy).code() == errc::config_invalid);
}

TEST_CASE("an unfinished restore is stored in one value of the registry") {
  backup::unfinished_restore entry{"id", true, 7, {1000}, 9, true, {{shard_id{2}, 300}}, {hash128{1, 2}, {{3, 5}}}};
  CHECK((backup::decode_unfinished_restore(backup::encode(entry)) == entry));
  for (std::uint64_t number = 7; number < 200'000; number += 2) entry.plan.present.push_back({number, number});
  const auto bytes = backup::encode(entry);
  CHECK(bytes.size() < 65'536);
  CHECK(backup::decode_unfinished_restore(bytes).value().plan.is_truncated);
  CHECK(!backup::decode_unfinished_restore(bytes.substr(0, 20)).has_value());
}

TEST_CASE_FIXTURE(queue_restore_fixture, "a restored store can restart the ttls of messages and subscriptions") {
  const auto id = placement::colocated_id(jobs, jobs.queue + '@', {1, 1}, direct_cluster::routing);
  for (const auto ttl : {60s, 60s, 20s, 0s}) cluster.insert(jobs, "body", ttl);
  cluster.run(direct_cluster::source,
              {jobs,
               {},
               queue::subscribe{.id = id.text26(), .options = queue::subscription_options{.url = "url"}, .ttl = 30s}});
  cluster.dead_letter_one();
  const auto backup = cluster.back_up();
  memory_store restored;
  burrow::random replica_ids(1);
  REQUIRE(backup::restore_store(cluster.target, backup, restored, {9}, replica_ids, test::unobserved).ok());
  const instant start = cluster.now() + 24h;
  for (const auto& copy : backup.shards) {
    REQUIRE(restart_ttls(restored, copy.shard, start).ok());
    CHECK(!find_damage(restored, copy.shard).value().has_value());
  }
  replica_options options;
  options.shard = direct_cluster::source;
  options.self = {9};
  test::direct_shard shard(restored, options);
  shard.pass(70s); // past every old deadline
  std::vector<instant> expiries;
  const auto listed = shard.ask({jobs, queue::list_messages{}}).first;
  for (const auto& message : std::get<queue::messages_answer>(listed).items) expiries.push_back(message.expires);
  CHECK((expiries == std::vector<instant>{start + 60s, start + 20s, no_instant}));
  const auto subscriptions = shard.ask({jobs, queue::list_subscriptions{}}).first;
  CHECK((std::get<queue::subscriptions_answer>(subscriptions).items.at(0).record.expires == start + 30s));
}
