// Restoring a whole backup into a store, and one tenant into a running cluster.
#include "cluster/backup/registry.hpp"
#include "cluster/backup/restore.hpp"
#include "cluster/backup/tenant_restore.hpp"
#include "test/cluster/backup/direct_cluster.hpp"

using namespace burrow;
using namespace std::chrono_literals;
using test::direct_cluster;

namespace {

using body_list = std::vector<std::string>;

struct tenant_fixture {
  direct_cluster cluster;
  queue_ref jobs = direct_cluster::queue_on(direct_cluster::source), restored_jobs{"copy", jobs.queue};
  backup::tenant_restore_options options{"shop", "copy", direct_cluster::routing};

  result<backup::tenant_restore_counts> restore(const backup::manifest& backup) {
    memory_store scratch;
    return backup::restore_tenant(cluster, cluster.target, backup, scratch, options);
  }
};

} // namespace

TEST_CASE_FIXTURE(tenant_fixture, "a tenant restore keeps order and delays and ends claims") {
  cluster.insert(jobs, "purged");
  cluster.run(direct_cluster::source, {jobs, {}, queue::purge{}});
  cluster.insert(jobs, "claimed");
  cluster.take(jobs, queue::take_action::claim, 1, 1h);
  cluster.insert(jobs, "delayed", {}, 30s);
  cluster.insert(jobs, "visible");
  cluster.insert(direct_cluster::queue_on(direct_cluster::source, "other"), "of another tenant");
  const auto counts = restore(cluster.back_up());
  REQUIRE(counts.ok());
  CHECK(counts->messages == 3);
  CHECK(cluster.bodies_in(restored_jobs, false) == body_list{"claimed", "visible"});
  cluster.pass(30s);
  CHECK(cluster.bodies_in(restored_jobs, false) == body_list{"claimed", "delayed", "visible"});
  CHECK(cluster.problems_of(cluster.back_up()).empty());
}

TEST_CASE_FIXTURE(tenant_fixture, "a tenant restore routes a dead-letter rule within the new account") {
  cluster.insert(jobs, "in transit");
  cluster.dead_letter_one();
  const auto backup = cluster.back_up();
  queue_ref dead{"", direct_cluster::queue_on(direct_cluster::destination).queue};
  for (int n = 0; n == 0 || placement::shard_of(dead, direct_cluster::routing) != direct_cluster::source; ++n)
    options.as = dead.tenant = "copy" + std::to_string(n);
  REQUIRE(restore(backup).ok());
  CHECK(cluster.bodies_in(dead) == body_list{"in transit"});
  const auto settings = cluster.ask({{options.as, jobs.queue}, queue::get_settings{}}).first;
  CHECK(std::get<queue::settings_answer>(settings).value.rules.dead_letter.value().shard == direct_cluster::source);
}

TEST_CASE_FIXTURE(tenant_fixture, "a tenant restore keeps the labels and properties of its own queues") {
  queue::configure command;
  command.to.values.labels = {{"team", "billing"}};
  command.to.values.properties = {{"policy", "{}"}};
  for (const auto& name : {jobs, direct_cluster::queue_on(direct_cluster::source, "shopping")})
    cluster.run(direct_cluster::source, {name, {}, command});
  CHECK(restore(cluster.back_up())->queues == 1);
  const auto settings = cluster.ask({restored_jobs, queue::get_settings{}}).first;
  CHECK(std::get<queue::settings_answer>(settings).value == command.to.values);
}

TEST_CASE_FIXTURE(tenant_fixture, "expired messages are counted and restored only with a new ttl") {
  cluster.insert(jobs, "short", 20s);
  cluster.insert(jobs, "long", 1h);
  const auto backup = cluster.back_up();
  cluster.pass(20s);
  const auto census = backup::take_census(cluster.target, backup, cluster.now(), test::unobserved).value();
  CHECK(census.at("shop").messages == 2);
  CHECK(census.at("shop").expired == 1);
  CHECK(restore(backup)->expired == 1);
  CHECK(cluster.bodies_in(restored_jobs) == body_list{"long"});

  options = {"shop", "renewed", direct_cluster::routing, 2, true};
  CHECK(restore(backup)->expired == 0);
  cluster.pass(15s);
  CHECK(cluster.bodies_in({"renewed", jobs.queue}) == body_list{"short", "long"});
  cluster.pass(6s);
  CHECK(cluster.bodies_in({"renewed", jobs.queue}) == body_list{"long"});
}

TEST_CASE_FIXTURE(tenant_fixture, "an interrupted tenant restore continues without duplicates") {
  const body_list bodies{std::string(600'000, 'a'), std::string(600'000, 'b'), std::string(600'000, 'c')};
  for (const auto& body : bodies) cluster.insert(jobs, body);
  const auto backup = cluster.back_up();
  cluster.on_report = [](const backup::job_progress& progress) {
    return progress.done > 0 ? result<void>(backup::stopped) : result<void>{};
  };
  REQUIRE(restore(backup).code() == backup::stopped);
  REQUIRE(cluster.bodies_in(restored_jobs).size() == 1);
  cluster.take(restored_jobs, queue::take_action::remove, 1);
  cluster.on_report = [](const backup::job_progress&) { return result<void>{}; };
  REQUIRE(restore(backup).ok());
  CHECK((cluster.bodies_in(restored_jobs) == body_list{bodies[1], bodies[2]}));
}

TEST_CASE("a nearly full disk refuses a tenant restore but not a move") {
  memory_store data;
  replica_options options;
  options.shard = {1};
  options.self = {1};
  replica shard(options, data, load_replica(data, options).value(), {});
  shard.disk_low(true);
  for (const auto from : {shard_id{0}, shard_id{2}})
    shard.propose({}, {{from.value + 1U}, {{}, {}, queue::arrive{from, {}, {}}}, {}});
  std::vector<std::uint64_t> refused;
  for (const auto& effect : shard.take_effects())
    if (const auto* const reply = std::get_if<reply_effect>(&effect); reply && reply->outcome.code() == errc::no_space)
      refused.push_back(reply->to.value);
  CHECK(refused == std::vector<std::uint64_t>{1});
}

TEST_CASE("only the latest unfinished tenant restore is continued") {
  const instant now{5000};
  auto first = backup::restore_record{}.followed_by({1, 1}, now);
  CHECK(backup::decode_restore_record(backup::encode(first)) == first);
  CHECK(first.followed_by({1, 1}, now + 1h).life == first.life);
  CHECK(first.followed_by({2, 2}, now - 1s).life > first.life);
  first.finished = true;
  CHECK(first.followed_by({1, 1}, now).life > first.life);
}

TEST_CASE_FIXTURE(tenant_fixture, "a restored store has the messages and the registry but not the old map") {
  cluster.options.object_bytes = 100;
  for (const auto* body : {"removed", "first", "second"}) cluster.insert(jobs, body);
  for (const auto* key : {"placement/map", "backup/job", "seal/1"})
    cluster.run({0}, {{}, {}, queue::registry_put{key, "value"}});
  cluster.back_up();
  cluster.take(jobs, queue::take_action::remove, 1); // its body stays in a shared object
  cluster.leaderless = {direct_cluster::destination};
  cluster.options.partial = true;
  const auto backup = cluster.back_up();

  memory_store restored;
  burrow::random replica_ids(1);
  replica_options shard;
  shard.self = {9};
  shard.check_state = true;
  REQUIRE(backup::restore_store(cluster.target, backup, restored, shard.self, replica_ids, test::unobserved).ok());
  CHECK(restored.scan(family::body, {.from = {}, .to = {}, .items_max = 10}, read_tier::disk)->items.size() == 2);
  const auto ask = [&](shard_id number, const queue::query& query) {
    shard.shard = number;
    test::direct_shard replica(restored, shard);
    REQUIRE(replica.why_not.empty());
    return replica.ask(query);
  };
  const auto registry = std::get<queue::registry_answer>(ask({0}, {{}, queue::registry_get{}}).first).items;
  REQUIRE(registry.size() == 1);
  CHECK(registry[0].first == "seal/1");
  CHECK(ask(direct_cluster::source, {jobs, queue::list_messages{}}).second.at(0).view() == "first");
  CHECK(ask(direct_cluster::destination, {jobs, queue::list_messages{}}).second.empty());
}
