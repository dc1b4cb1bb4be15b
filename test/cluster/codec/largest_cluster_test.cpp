// The messages of the largest documented cluster fit into what their receivers accept.
#include "cluster/codec/admin_codec.hpp"
#include "cluster/codec/wire_limits.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::placement;

namespace {

constexpr hash128 widest_cluster_id{~std::uint64_t{0}, ~std::uint64_t{0}};
constexpr std::uint64_t wide_number = std::uint64_t{1} << 63; // the first ids of replicas are hashes

std::string longest_name(std::size_t number) {
  auto name = std::to_string(number);
  name.resize(limits::node_name_bytes_max, 'x');
  return name;
}

raft::member wide_member(std::size_t shard, std::size_t position) {
  return {{wide_number + 4 * shard + position}, {wide_number + (shard + position) % limits::cluster_nodes_max}};
}

/// Every shard has three voters, a learner, and votes for three zones.
report_order largest_report() {
  report_order report{widest_cluster_id, wide_number, {1'900'000'000'000}, {}};
  for (std::uint16_t n = 0; n <= limits::shards_max; ++n) {
    shard_seen shard{{n}, wide_member(n, 0).node, {1'000'000}, {}, {wide_number}, true, {}, wide_number};
    for (std::size_t i = 0; i < 4; ++i) {
      (i < 3 ? shard.config.voters : shard.config.learners).push_back(wide_member(n, i));
      shard.members.push_back({wide_member(n, i), true, true, report.now, wide_number, false, true, wide_number});
      if (i < 3) shard.votes.push_back({longest_name(i), 1'000'000, 1000, 1000, true});
    }
    report.shards.push_back(std::move(shard));
    report.damaged.push_back({wide_number + n});
  }
  return report;
}

/// Entries beyond the limit of nodes are those of nodes that are gone.
map_order largest_map(std::size_t entries, std::size_t address_bytes) {
  map_order order{widest_cluster_id, {wide_number, {wide_number + 10'000}, {}, 11}, {}};
  const auto address = std::string(address_bytes - 5, 'h') + ":7700";
  for (std::size_t n = 0; n < entries; ++n) {
    const auto state = n < limits::cluster_nodes_max ? node_state::storage : node_state::gone;
    order.nodes.push_back(
        {{wide_number + n}, longest_name(n), longest_name(n % 3), address, address, address, longest_name(0), state});
  }
  for (std::size_t n = 0; n <= limits::shards_max; ++n) {
    auto& place = order.map.shards.emplace_back();
    place.noted = {{1'000'000}, {1'000'000'000'000}};
    place.pinned = n % 2 == 0;
    place.preferred = place.pinned ? zone_reason::none : zone_reason::traffic;
    for (std::size_t i = 0; i < 3; ++i) {
      place.voters.push_back(wide_member(n, i));
      place.leaders.push_back(wide_member(n, i).node);
    }
    if (n < planner_options{}.moves) place.newcomers.push_back({wide_member(n, 3), place.voters.back().replica});
  }
  return order;
}

template <class Message>
Message sent_as_order(const Message& message) {
  const auto bytes = codec::encode_admin(message);
  CHECK(bytes.size() <= limits::control_order_bytes_max);
  auto received = codec::decode_admin(bytes);
  REQUIRE(received.ok());
  return std::get<Message>(std::move(*received));
}

std::vector<groups_reply> pages_of_view(const report_order& view) {
  std::vector<groups_reply> pages;
  for (auto& part : codec::split_report(view))
    pages.push_back({wide_number, std::move(part), static_cast<std::uint32_t>(pages.size()), true});
  pages.back().is_continued = false;
  return pages;
}

} // namespace

TEST_CASE("the largest report is split into reports that fit, and a small one is not") {
  auto whole = largest_report();
  report_order joined{whole.cluster, whole.epoch, whole.now, {}};
  for (const auto& part : codec::split_report(whole)) {
    const auto received = sent_as_order(part);
    CHECK(received.epoch == whole.epoch);
    joined.shards.insert(joined.shards.end(), received.shards.begin(), received.shards.end());
    joined.damaged.insert(joined.damaged.end(), received.damaged.begin(), received.damaged.end());
  }
  CHECK((joined == whole));
  for (const std::size_t shards : {65, 0}) {
    whole.shards.resize(shards);
    CHECK((codec::split_report(whole) == std::vector{whole}));
  }
}

TEST_CASE("the largest view arrives in pages") {
  const auto whole = largest_report();
  view_pages receiver;
  std::optional<report_order> received;
  for (const auto& page : pages_of_view(whole)) {
    CHECK_FALSE(received);
    received = receiver.add({1}, sent_as_order(page));
  }
  CHECK((received == whole));
}

TEST_CASE("pages of different views are not joined, and a view that lacks one is not used") {
  auto later = largest_report();
  const auto first = pages_of_view(later);
  later.now = later.now + duration{200};
  const auto second = pages_of_view(later);
  REQUIRE(first.size() >= 3);
  view_pages receiver;
  CHECK_FALSE(receiver.add({1}, first[0]));
  for (std::size_t n = 2; n < first.size(); ++n) CHECK_FALSE(receiver.add({1}, first[n]));
  for (std::size_t n = 1; n < first.size(); ++n) CHECK_FALSE(receiver.add({1}, second[n]));
  for (std::size_t n = 1; n < first.size(); ++n) CHECK_FALSE(receiver.add({2}, first[n]));
  std::optional<report_order> received;
  for (const auto& page : second) received = receiver.add({1}, page);
  CHECK((received == later));
}

TEST_CASE("the largest map fits into shard 0, an order and a join response") {
  for (const auto& order : {largest_map(limits::cluster_nodes_max, limits::address_bytes_max),
                            largest_map(limits::node_entries_max, 100)}) {
    CHECK(codec::encode_map(order.map).size() <= limits::registry_value_bytes_max);
    CHECK((sent_as_order(order) == order));
    // The peer transport carries it, whose limit is higher.
    const join_answer admitted{standing::admitted, {}, order.cluster, limits::shards_max, 4, order.nodes, order.map};
    CHECK((sent_as_order(admitted) == admitted));
  }
}
