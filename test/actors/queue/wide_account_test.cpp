// The limits of an account whose partitions are on other shards than its own.
#include "actors/queue/usage_gate.hpp"
#include "actors/queue/usage_refresh.hpp"
#include "test/support/actor/partitioned_nodes.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

/// One node without a cluster. Its account has one of the four shards, and `jobs` has a partition on each.
struct wide_lone_node {
  actor_world w{{.shards = 4, .shards_per_tenant = 1, .passivate_after = 1s, .tenant_idle_after = 1s}};
  caf::actor dispatcher;

  wide_lone_node() {
    dispatcher_options options;
    options.supervisor = w.supervisor();
    options.routing = w.routing();
    options.deliver = [](std::vector<call_ptr>) {};
    dispatcher = spawn_dispatcher(w.system(), std::move(options));
    w.keep(dispatcher);
    operation change;
    change.queue = jobs;
    change.what = with_partitions(4);
    std::get<queue::configure>(change.what).fallback.tenant_queues_max = 1;
    REQUIRE(std::get<queue::settings_reply>(run(std::move(change)).what).problem == errc::ok);
  }

  operation_result run(operation what) {
    const auto one = std::make_shared<call>();
    one->request.operation = std::make_shared<operation>(std::move(what));
    caf::anon_send(dispatcher, dispatcher_work{{one}, {}, {}});
    w.run(100ms);
    REQUIRE(one->outcome != nullptr);
    return *one->outcome;
  }

  /// Inserts 10 000 bytes.
  errc put(const queue_ref& to, std::uint64_t bytes_max, std::uint64_t queues_max) {
    operation what;
    what.queue = to;
    what.bodies.emplace_back(std::string(10'000, 'x'));
    auto& insert = what.what.emplace<queue::insert>();
    insert.items.emplace_back().body_size = 10'000;
    insert.fallback.tenant_bytes_max = bytes_max;
    insert.fallback.tenant_queues_max = queues_max;
    const auto result = run(std::move(what));
    if (result.failed() != nullptr) return result.failed()->code;
    return std::get<queue::insert_reply>(result.what).items.at(0).problem;
  }
};

/// Answers the queries of a usage_refresh for an account with one of eight shards.
struct refreshed_account {
  placement::routing how{8, 1};
  shard_id home = placement::shards_of("acme", how).front();
  duration now{10'000};
  std::map<shard_id, std::uint64_t> bytes; ///< of the shards that have a partition
  usage_refresh refresh{"acme", how, settings()};

  std::shared_ptr<queue_settings> settings() {
    auto out = std::make_shared<queue_settings>();
    out->clock = [this] {
      clock_reading reading;
      reading.steady = now;
      return reading;
    };
    out->account = std::make_shared<tenant_account>(std::vector{home});
    out->gate = std::make_shared<usage_gate>(1);
    out->led_by = std::make_shared<leaders>(node_id{1}, how.shards);
    return out;
  }

  /// Returns how many shards it asked.
  std::size_t run() {
    auto queries = refresh.begin();
    for (std::size_t i = 0; i < queries.size(); ++i) {
      CHECK(refresh.deadline().has_value());
      queue::tenants_answer totals;
      if (const auto held = bytes.find(queries[i].shard); held != bytes.end()) {
        totals.items.push_back({"acme", 0, 1, held->second, 0});
        totals.wide = true;
      }
      for (auto& more : refresh.receive({queries[i].work.questions.at(0).from, queue::answer{totals}, {}}))
        queries.push_back(std::move(more));
    }
    CHECK_FALSE(refresh.deadline().has_value());
    return queries.size();
  }
};

} // namespace

TEST_CASE("wide accounts: the limit of stored bytes covers all partitions after the tenant was idle") {
  wide_lone_node node;
  for (int i = 0; i < 6; ++i) CHECK(node.put(jobs, 65'000, 0) == errc::ok);
  CHECK(node.put(jobs, 65'000, 0) == errc::quota_exceeded);

  node.w.run(4s);
  REQUIRE(node.w.status().tenants == 0);
  const queue_ref other{jobs.tenant, "other"};
  CHECK(node.put(other, 65'000, 0) == errc::quota_exceeded);

  operation purge;
  purge.queue = jobs;
  purge.what = queue::purge{};
  CHECK(std::get<queue::purge_reply>(node.run(std::move(purge)).what).count == 6);
  node.w.run(2s); // purged bytes are released by the sweep
  CHECK(node.put(other, 65'000, 0) == errc::ok);
}

TEST_CASE("wide accounts: a partitioned queue counts as one queue") {
  wide_lone_node node;
  for (int i = 0; i < 8; ++i) CHECK(node.put(jobs, 0, 1) == errc::ok);
  CHECK(node.put({jobs.tenant, "second"}, 0, 1) == errc::quota_exceeded);
  CHECK(node.put({jobs.tenant, "second"}, 0, 2) == errc::ok);
}

TEST_CASE("wide accounts: results get the bytes that the other shards leave") {
  tenant_account account({shard_id{1}, shard_id{2}});
  account.settle({1}, {}, queue::tenant_usage{"acme", 1, 100});
  account.settle({3}, {}, queue::tenant_usage{"acme", 0, 700});
  const auto limit_of_shard = [&](std::uint64_t account_limit) {
    queue::settle command{{{.id = "job", .guard = {}, .result = "1"}}, {.tenant_bytes_max = account_limit}};
    account.limit_results({1}, command);
    return command.fallback.tenant_bytes_max;
  };
  CHECK(limit_of_shard(1000) == 300);
  CHECK(limit_of_shard(700) == 1);
  CHECK(limit_of_shard(0) == 0);
}

TEST_CASE("wide accounts: a refresh asks the shards with partitions, and all of them once per second") {
  refreshed_account account;
  CHECK(account.run() == 1);
  const auto others = placement::other_shards("acme", account.how);
  account.bytes = {{account.home, 10}, {others[2], 20}};
  CHECK(account.run() == 8);
  account.bytes[others[5]] = 30;
  account.now += 999ms;
  CHECK(account.run() == 2);
  account.now += 1ms;
  CHECK(account.run() == 8);
  CHECK(account.run() == 3);
}

} // namespace burrow::test
