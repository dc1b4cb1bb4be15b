// The lister, and the lists and series that are computed from its records, on real replicas.
#include "cluster/base/random.hpp"
#include "node/admin/metrics/queue_metrics.hpp"
#include "node/admin/queues/queue_lists.hpp"
#include "node/admin/survey/queue_details.hpp"
#include "node/admin/survey/queue_selection.hpp"
#include "test/node/admin/memory_shards.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using namespace std::chrono_literals;
using sampled_names = std::vector<std::string>;

/// Three shards. Its metrics have at most three queues and two accounts.
struct listed_node {
  static constexpr std::size_t queues_max = 3, accounts_max = 2;
  test::memory_shards shards{3};
  queue_lister for_views{shards, {lister_scope::cluster, 100, [this] { return shards.now(); }}};
  queue_lister for_metrics{shards, {lister_scope::led_shards, queues_max, [this] { return shards.now(); }}};
  std::set<shard_id> led{{1}, {2}, {3}};

  static survey pass_of(queue_lister& lister) {
    const auto listed = lister.list([](std::size_t) { return false; });
    REQUIRE(listed != nullptr);
    return *listed;
  }

  /// The first name with this prefix whose home is the shard.
  [[nodiscard]] queue_ref name_on(std::uint16_t shard, const std::string& prefix) const {
    queue_ref name{"shop", prefix};
    for (int i = 0; i < 1000 && shards.home_of(name).value != shard; ++i) name.queue = prefix + std::to_string(i);
    return name;
  }

  std::string listed_state(const queue_ref& name) {
    const survey all = pass_of(for_views);
    REQUIRE(all.find(name) != nullptr);
    return detail_of(all, *all.find(name))["health"]["state"];
  }

  sampled_names sampled() {
    const survey local = pass_of(for_metrics);
    sampled_names names;
    for (const auto& record : *local.parts)
      if (record.is_sampled) names.push_back(record.account + '/' + record.name());
    return names;
  }

  std::string scrape() {
    const survey local = pass_of(for_metrics);
    metric_page page;
    add_queue_metrics(page, {local, for_metrics.accounts(), queues_max, accounts_max}, led, shards.now().wall);
    return page.text();
  }
  bool exports(const std::string& line) { return scrape().find('\n' + line + '\n') != std::string::npos; }
};

} // namespace

TEST_CASE_FIXTURE(listed_node, "lister: only changed shards are read again") {
  const queue_ref busy = name_on(1, "busy"), idle = name_on(2, "idle");
  shards.put(idle, {"a"});
  shards.pass(2min);
  pass_of(for_views);
  pass_of(for_metrics);
  shards.read_counts.clear();
  CHECK(listed_state(idle) == "no_workers");
  CHECK(sampled().size() == 1);
  CHECK(shards.read_counts.empty());

  shards.put(busy, {"a"});
  CHECK(listed_state(busy) == "waiting");
  CHECK(listed_state(idle) == "no_workers");
  CHECK(sampled().size() == 2);
  CHECK(shards.read_counts.size() == 1);
}

TEST_CASE_FIXTURE(listed_node, "lister: a silent shard keeps its figures, without a verdict") {
  const queue_ref lost = name_on(1, "lost"), drained = name_on(2, "drained");
  shards.put(lost, {"a"});
  shards.put(drained, {"a"});
  pass_of(for_views);
  pass_of(for_metrics);
  shards.put(lost, {"b"});
  shards.work(drained, queue::job_outcome::done);
  shards.silent = {{1}};
  CHECK(listed_state(lost) == "unknown");
  CHECK_FALSE(pass_of(for_views).complete);
  CHECK(pass_of(for_views).queues->size() == 1);
  CHECK(exports(fmt::format(R"(burrow_queue_bytes{{account="shop",queue="{}"}} 1)", lost.queue)));

  shards.pass(5min);
  CHECK(sampled() == sampled_names{"shop/" + drained.queue});
  shards.silent.clear();
  CHECK(listed_state(lost) == "no_workers");
  CHECK(pass_of(for_views).complete);
  CHECK(exports(R"(burrow_account_bytes{account="shop"} 2)"));
}

TEST_CASE_FIXTURE(listed_node, "lister: views add up partitions, and each has its own series") {
  const queue_ref name{"shop", "wide"};
  queue::queue_rules rules;
  rules.partitions = 2;
  shards.configure(name, rules);
  shards.put(name, {"a"}, 0);
  shards.put(name, {"b", "c"}, 1);
  const survey all = pass_of(for_views);
  const survey alone = survey_one_queue(shards, name, false).value_or(single_survey{}).related;
  CHECK(page_of(all, {})["queues"][0]["visible"] == 3);
  CHECK(page_of(all, {})["queues"] == page_of(alone, {})["queues"]);
  CHECK(exports(R"(burrow_queue_messages{account="shop",queue="wide",partition="0",state="visible"} 1)"));
  CHECK(exports(R"(burrow_queue_messages{account="shop",queue="wide",partition="1",state="visible"} 2)"));
  CHECK(exports(R"(burrow_account_queues{account="shop"} 1)"));
  CHECK(exports("burrow_queues_omitted 0"));

  shards.work(name, queue::job_outcome::done, 1);
  CHECK(exports(R"(burrow_queue_messages{account="shop",queue="wide",partition="1",state="visible"} 0)"));
  for (const auto& part : *all.parts)
    REQUIRE(shards.propose_one(part.shard, {name, {}, queue::erase_partition()}).ok());
  CHECK(sampled() == sampled_names{"shop/wide"}); // a second record would repeat its labels
}

TEST_CASE_FIXTURE(listed_node, "lister: a scrape reads and shows only the shards that the node leads") {
  shards.put(name_on(1, "here"), {"a"});
  shards.put(name_on(2, "moved"), {"a", "b"});
  CHECK(exports(R"(burrow_account_bytes{account="shop"} 3)"));
  shards.read_counts.clear();
  SUBCASE("before the pass") { shards.led_elsewhere = {{2}}; }
  SUBCASE("after the pass") { led.erase({2}); }
  CHECK(exports(R"(burrow_account_bytes{account="shop"} 1)"));
  CHECK(scrape().find("queue=\"moved") == std::string::npos);
  for (const shard_id shard : shards.led_elsewhere) CHECK_FALSE(shards.read_counts.contains(shard));
}

TEST_CASE_FIXTURE(listed_node, "lister: limits keep the totals, and each account's deepest queues") {
  for (int i = 0; i < 700; ++i) shards.put({"big", fmt::format("q{:03}", i)}, {"a"}); // more than a page per shard
  shards.put({"big", "q699"}, {"b"});
  shards.put({"small", "q\"\\"}, {"a"});
  CHECK(sampled() == sampled_names{"big/q000", "big/q699", "small/q\"\\"});
  CHECK(pass_of(for_metrics).parts->size() == 3 * queues_max);
  CHECK(exports(R"(burrow_queue_bytes{account="small",queue="q\"\\"} 1)"));
  shards.put({"tiny", "q"}, {"a"});
  CHECK(exports(R"(burrow_account_bytes{account="big"} 701)"));
  CHECK(exports(R"(burrow_account_bytes{account="~other"} 1)"));
  CHECK(exports("burrow_queues_omitted 699"));

  CHECK(for_views.list([](std::size_t queues) { return queues > 500; }) == nullptr);
  CHECK(pass_of(for_views).queues->size() == 702);
}

TEST_CASE_FIXTURE(listed_node, "lister: an emptied queue keeps its series for ten minutes") {
  shards.put({"shop", "jobs"}, {"a"});
  pass_of(for_metrics);
  shards.work({"shop", "jobs"}, queue::job_outcome::done);
  for (int minute = 0; minute < 10; ++minute) {
    CHECK(exports(R"(burrow_queue_bytes{account="shop",queue="jobs"} 0)"));
    shards.pass(61s);
  }
  CHECK(sampled().empty());
}

TEST_CASE_FIXTURE(listed_node, "lister: queues that no scrape catches with a message get the remaining series") {
  shards.put({"shop", "seen"}, {"a"});
  pass_of(for_metrics);
  shards.work({"shop", "seen"}, queue::job_outcome::done);
  for (int round = 0; round < 5; ++round) {
    for (const char* const light : {"a", "b", "c"}) {
      shards.put({"shop", light}, {"a"});
      shards.work({"shop", light}, queue::job_outcome::done);
    }
    CHECK(sampled() == sampled_names{"shop/a", "shop/b", "shop/seen"});
    shards.pass(61s);
    CHECK(exports(R"(burrow_queue_bytes{account="shop",queue="a"} 0)"));
  }
  shards.pass(600s);
  CHECK(sampled().empty());
}

TEST_CASE_FIXTURE(listed_node, "lister: a queue whose jobs are all rejected has series, unlike idle ones") {
  for (const char* const idle : {"a", "b", "c", "d"}) {
    shards.configure({"shop", idle}, {});
    shards.put({"shop", idle}, {"a"});
    pass_of(for_metrics);
    shards.work({"shop", idle}, queue::job_outcome::done);
  }
  const queue_ref name = name_on(1, "rejecting");
  queue::queue_rules rules;
  rules.dead_letter = queue::dead_letter_rule{.queue = name_on(1, "lost").queue, .shard = {1}};
  shards.configure(name, rules);
  shards.put(name, {"a", "b", "c"});
  shards.work(name, queue::job_outcome::reject);
  CHECK(listed_state(name) == "failing");
  CHECK(exports(
      fmt::format(R"(burrow_queue_health{{account="shop",queue="{}",state="failing",severity="bad"}} 1)", name.queue)));
  CHECK(exports("burrow_queues_omitted 0"));
}

TEST_CASE("lister: discards that raise an alert get series first, of each account in turn") {
  constexpr instant now{1'900'000'000'000};
  const auto discarded = [&](const tenant_id& account, duration age) {
    surveyed_queue record{.account = account};
    auto& counts = record.stats.summary.discards;
    counts.by_reason[0] = counts.unexpected = {1, now - age};
    return record;
  };
  const queue_list all{discarded("big", 2min),
                       discarded("big", 1min),
                       discarded("quiet", 2h),
                       discarded("small", 9min),
                       {.account = "clean"}};
  std::vector<const surveyed_queue*> chosen;
  for (const auto& record : all) chosen.push_back(&record);
  choose_discarding(chosen, 5, now);
  CHECK(chosen.size() == 4);
  choose_discarding(chosen, 3, now);
  CHECK(chosen == std::vector{&all[1], &all[3], &all[0]});
}

TEST_CASE("lister: after any changes, a pass agrees with that of a new lister") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    random chance(seed);
    listed_node node;
    std::set<queue_ref> filled;
    for (int step = 0; step < 40; ++step) {
      const queue_ref name{fmt::format("a{}", chance.below(2)), fmt::format("q{}", chance.below(8))};
      if (filled.insert(name).second || chance.below(2) == 0) {
        node.shards.put(name, {std::to_string(step)});
      } else {
        node.shards.work(name, queue::job_outcome::done);
        filled.erase(name);
      }
      node.shards.pass(std::chrono::seconds(chance.below(40)));
      queue_lister fresh(node.shards, {lister_scope::cluster, 100, [&] { return node.shards.now(); }});
      REQUIRE(page_of(listed_node::pass_of(node.for_views), {}) == page_of(listed_node::pass_of(fresh), {}));
      const auto omitted = filled.size() - std::min(filled.size(), listed_node::queues_max);
      REQUIRE(node.exports(fmt::format("burrow_queues_omitted {}", omitted)));
    }
  }
}

} // namespace burrow
