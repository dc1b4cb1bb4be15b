// Backups of shared bodies, and that every restore pauses subscriptions.
#include "cluster/backup/restore.hpp"
#include "cluster/backup/tenant_restore.hpp"
#include "cluster/replica/recovery/repair.hpp"
#include "test/cluster/backup/direct_cluster.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

struct subscribed_cluster {
  direct_cluster cluster;
  queue_ref orders = direct_cluster::queue_on(direct_cluster::source);

  queue_ref subscribe(const std::string& url, duration ttl = {}) {
    const auto id = placement::colocated_id(orders, orders.queue + '@', {1, hash_of(url).low}, direct_cluster::routing);
    const queue::subscribe what{
        .id = id.text26(), .options = queue::subscription_options{.url = url}, .ttl = ttl, .secret = "sealed"};
    REQUIRE(std::get<queue::subscription_reply>(cluster.run(direct_cluster::source, {orders, {}, what})).problem ==
            errc::ok);
    return {orders.tenant, queue::delivery_queue_name(orders.queue, what.id)};
  }
  /// One batch of names and delays. A body is its name and the suffix.
  void send(const std::vector<std::pair<std::string, duration>>& messages, const std::string& suffix) {
    queue::insert command;
    std::vector<std::string> bodies;
    for (const auto& [name, delay] : messages) {
      auto& item = command.items.emplace_back();
      item.name = name;
      item.body = static_cast<std::uint32_t>(bodies.size());
      const auto& body = bodies.emplace_back(name + suffix);
      item.body_size = static_cast<std::uint32_t>(body.size());
      item.body_hash = hash_of(body);
      item.hide = delay;
    }
    cluster.run(direct_cluster::source, {orders, {}, command}, bodies);
  }
  /// Returns the caveats.
  std::uint8_t cancel(const queue_ref& source, const std::string& name) {
    const auto shard = placement::shard_of(source, direct_cluster::routing);
    const auto reply = cluster.run(shard, {source, {}, queue::remove{{{name, {}}}}});
    return std::get<queue::targets_reply>(reply).items.at(0).caveats;
  }
  result<backup::tenant_restore_counts> restore_as(const backup::manifest& backup, const tenant_id& as,
                                                   std::uint64_t life) {
    memory_store scratch;
    return backup::restore_tenant(cluster, cluster.target, backup, scratch,
                                  {orders.tenant, as, direct_cluster::routing, life});
  }
};

} // namespace

TEST_CASE_FIXTURE(subscribed_cluster, "a backup stores a shared body once and a restore pauses its subscriptions") {
  const auto first = subscribe("first");
  subscribe("second");
  const std::string body(50'000, 'x');
  cluster.insert(orders, body);
  const auto backup = cluster.back_up();
  CHECK(cluster.problems_of(backup).empty());
  CHECK(backup.find(direct_cluster::source)->bodies.at(0).content.size < 2 * body.size());

  memory_store restored;
  burrow::random ids(1);
  REQUIRE(backup::restore_store(cluster.target, backup, restored, {9}, ids, unobserved).ok());
  CHECK(find_damage(restored, direct_cluster::source).value() == std::nullopt);
  replica_options options;
  options.shard = direct_cluster::source;
  options.self = {9};
  direct_shard shard(restored, options);
  const auto listed = std::get<queue::subscriptions_answer>(shard.ask({orders, queue::list_subscriptions{}}).first);
  REQUIRE(listed.items.size() == 2);
  for (const auto& one : listed.items) CHECK(one.paused);
  CHECK(shard.ask({first, queue::list_messages{}}).second.at(0).view() == body);
}

TEST_CASE_FIXTURE(subscribed_cluster, "a restored tenant has its subscriptions paused and beside their source") {
  subscribe("kept");
  subscribe("expired", 5s);
  cluster.insert(orders, "owed");
  const auto backup = cluster.back_up();
  cluster.pass(6s);
  for (std::uint64_t life = 1; life <= 6; ++life) { // some of these names need another id
    const queue_ref source{"copy" + std::to_string(life), orders.queue};
    CHECK(restore_as(backup, source.tenant, life).value().expired == 1);
    REQUIRE(restore_as(backup, source.tenant, life).ok()); // a repeated restore duplicates nothing
    const auto listed = std::get<queue::subscriptions_answer>(cluster.ask({source, queue::list_subscriptions{}}).first);
    REQUIRE(listed.items.size() == 1);
    const auto& one = listed.items.front();
    CHECK(one.paused);
    CHECK(one.record.secret == "sealed");
    CHECK(one.visible == 1);
    CHECK(cluster.bodies_in({source.tenant, queue::delivery_queue_name(source.queue, one.record.id)}) ==
          std::vector<std::string>{"owed"});
  }
}

TEST_CASE_FIXTURE(subscribed_cluster, "cancelling a restored message cancels its restored copy and no other") {
  subscribe("hook");
  send({{"a", 1h}, {"b", 1h}, {"c", 1h}, {"d", 1h}}, "1");
  send({{"c", 1h}, {"d", 1h}, {"e", 0h}, {"e", 1h}}, "2");
  REQUIRE(restore_as(cluster.back_up(), "copy", 1).ok());

  const queue_ref source{"copy", orders.queue};
  const auto listed = std::get<queue::subscriptions_answer>(cluster.ask({source, queue::list_subscriptions{}}).first);
  const queue_ref delivery{source.tenant, queue::delivery_queue_name(source.queue, listed.items.at(0).record.id)};
  for (const auto* const name : {"b", "d", "e"}) CHECK(cancel(source, name) == 0);
  CHECK(cluster.bodies_in(delivery) == std::vector<std::string>{"a1", "c2", "e2"});
  CHECK(cluster.bodies_in(delivery, false) == std::vector<std::string>{"e2"});
}

TEST_CASE_FIXTURE(subscribed_cluster, "cancelling a message after its purge was undone cancels its copy or warns") {
  const auto delivery = subscribe("hook");
  send({{"a", 1h}, {"b", 1h}, {"c", 1h}}, "1");
  send({{"c", 1h}}, "2");
  const auto backup = cluster.back_up();
  cluster.run(direct_cluster::source, {orders, {}, queue::purge{}});
  memory_store scratch;
  const backup::tenant_restore_options options{.tenant = orders.tenant,
                                               .as = orders.tenant,
                                               .routing = direct_cluster::routing,
                                               .life = 1,
                                               .queue = orders.queue,
                                               .as_queue = orders.queue};
  REQUIRE(backup::restore_tenant(cluster, cluster.target, backup, scratch, options).value().messages == 3);
  CHECK(cancel(orders, "b") == 0);
  CHECK(cancel(orders, "c") == queue::caveat::copies_remain);
  CHECK(cluster.bodies_in(delivery) == std::vector<std::string>{"a1", "c2"});
}

TEST_CASE_FIXTURE(subscribed_cluster, "a postponed copy follows the date only if its original does") {
  const auto delivery = subscribe("hook");
  send({{"a", 1h}}, "1");
  const auto due_date_after = [&](const queue::change& change) {
    cluster.run(direct_cluster::source, {orders, {}, change});
    queue::list_messages list;
    list.match_hidden = true;
    return std::get<queue::messages_answer>(cluster.ask({delivery, list}).first).items.at(0).due_date;
  };
  CHECK(due_date_after({{{"a", {}}}, {}, {}, cluster.now() + 2h}) != no_instant);
  CHECK(due_date_after({{{"a", {}}}, {}, 3h}) == no_instant);
}

TEST_CASE_FIXTURE(subscribed_cluster, "a restore in place pauses the subscriptions that the tenant still has") {
  const auto id_of = [](const queue_ref& delivery) { return delivery.queue.substr(delivery.queue.find('@') + 1); };
  const auto run = [&](const queue::subscribe& what) { cluster.run(direct_cluster::source, {orders, {}, what}); };
  const auto same = subscribe("same"), changed = subscribe("changed"), replaced = subscribe("replaced");
  cluster.insert(orders, "owed");
  const auto backup = cluster.back_up();
  for (const auto& name : {orders, same, changed}) cluster.run(direct_cluster::source, {name, {}, queue::purge{}});
  run({.action = queue::subscribe_action::change,
       .id = id_of(changed),
       .options = queue::subscription_options{.url = "elsewhere"}});
  run({.action = queue::subscribe_action::erase, .id = id_of(replaced)});
  run({.id = placement::colocated_id(orders, orders.queue + '@', {2, 0}, direct_cluster::routing).text26(),
       .options = queue::subscription_options{.url = "replaced"}});
  REQUIRE(restore_as(backup, orders.tenant, 1).ok());
  const auto listed = std::get<queue::subscriptions_answer>(cluster.ask({orders, queue::list_subscriptions{}}).first);
  REQUIRE(listed.items.size() == 3);
  for (const auto& one : listed.items) {
    CHECK(one.paused);
    CHECK(one.visible == 1);
  }
}

} // namespace burrow::test
