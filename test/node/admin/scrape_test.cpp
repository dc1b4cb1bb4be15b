// The pure parts of the metrics that are computed per scrape.
#include "node/admin/metrics/cluster_health.hpp"
#include "node/admin/metrics/on_demand.hpp"
#include "node/base/resource_usage.hpp"

#include <doctest/doctest.h>

#include <future>

using namespace burrow;

namespace {

bool has_series(const metric_page& page, const std::string& line) {
  return page.text().find('\n' + line + '\n') != std::string::npos;
}

/// Three nodes in three zones, and two shards on all of them. There are no reports, as when shard 0 has no leader.
cluster_groups three_scraped_nodes(std::size_t alive) {
  cluster_groups out;
  out.view.map.shards.resize(2);
  for (std::uint64_t n = 1; n <= 3; ++n) {
    auto& entry = out.view.nodes.emplace_back();
    entry.node = {n};
    entry.name = "n" + std::to_string(n);
    entry.zone = "z" + std::to_string(n);
    const auto state = n <= alive ? membership::member_state::alive : membership::member_state::suspect;
    out.members.push_back({entry.node, 0, 0, state, {}});
    for (auto& shard : out.view.map.shards) shard.voters.push_back({{n}, entry.node});
  }
  return out;
}

} // namespace

TEST_CASE("scrape: shards without a majority are leaderless, whatever their idle replicas believe") {
  node_status own;
  auto& replica = own.shards.emplace_back();
  replica.shard = {1};
  replica.running = replica.replica.leads = true;
  CHECK(shards_without_leader(three_scraped_nodes(2), own, {1}).empty());
  metric_page page;
  add_cluster_metrics(page, three_scraped_nodes(1), own, {1});
  CHECK(has_series(page, "burrow_shards_without_leader 2"));
  CHECK(has_series(page, "burrow_shards_under_replicated 2"));
  CHECK(has_series(page, R"(burrow_nodes{state="down"} 2)"));
  CHECK(has_series(page, R"(burrow_member_up{member="n3",member_zone="z3"} 0)"));
  replica.replica.leads = false;
  CHECK(shards_without_leader(three_scraped_nodes(3), own, {1}) == std::set{shard_id{1}});
}

TEST_CASE("scrape: a shard without a report is not leaderless if the local replica follows a node that is up") {
  node_status own;
  auto& local = own.shards.emplace_back();
  local.shard = {1};
  local.running = true;
  local.replica.leader = raft::member{{3}, {3}};
  auto cluster = three_scraped_nodes(3);
  cluster.whole = true;
  CHECK(shards_without_leader(cluster, own, {1}) == std::set{shard_id{0}});
  CHECK(shards_with_unknown_leader(cluster, own, {1}, false) == std::set{shard_id{1}});
  CHECK(shards_with_unknown_leader(cluster, own, {1}, true) == std::set{shard_id{0}, shard_id{1}});
  CHECK(shards_with_unknown_leader(three_scraped_nodes(2), own, {1}, true) == std::set{shard_id{0}});
  CHECK(shards_with_unknown_leader(three_scraped_nodes(1), own, {1}, true).empty());
}

TEST_CASE("scrape: a slow computation yields the previous value, and runs only once") {
  const auto patiently = job::clock::now() + std::chrono::minutes(1);
  std::promise<void> release;
  const auto released = release.get_future();
  int runs = 0;
  job_runner jobs(4);
  on_demand<int> value(jobs, 0, [&](const job&) {
    if (++runs == 2) released.wait();
    return std::make_shared<const int>(runs);
  });
  CHECK(value.await(patiently).value == nullptr);
  value.refresh();
  CHECK(*value.await(patiently).value == 1);
  value.refresh();
  value.refresh();
  CHECK(*value.await(job::clock::now()).value == 1);
  release.set_value();
  CHECK(*value.await(patiently).value == 2);
  jobs.stop();
}

TEST_CASE("scrape: a failed computation keeps the previous value") {
  const auto patiently = job::clock::now() + std::chrono::minutes(1);
  int runs = 0;
  job_runner jobs(4);
  on_demand<int> value(jobs, 0, [&](const job&) { return ++runs == 2 ? nullptr : std::make_shared<const int>(runs); });
  for (const int expected : {1, 1, 3}) {
    value.refresh();
    const auto sample = value.await(patiently);
    REQUIRE(sample.value);
    CHECK(*sample.value == expected);
  }
  jobs.stop();
}

TEST_CASE("scrape: disk use is rounded up and ignores reserved blocks, as in df") {
  CHECK(used_per_cent(0, 0) == 0);
  CHECK(used_per_cent(1, 999) == 1);
  CHECK(used_per_cent(17, 83) == 17);
  CHECK(used_per_cent(5, 0) == 100);
}
