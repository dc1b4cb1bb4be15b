#include "node/admin/doctor/capacity_doctor.hpp"

#include "cluster/codec/identity_codec.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

placement::cluster_view cluster_of_size(std::size_t nodes, std::size_t shards) {
  placement::cluster_view view;
  view.nodes.resize(nodes);
  for (auto& node : view.nodes) node.state = placement::node_state::storage;
  view.map.shards.resize(shards + 1);
  return view;
}

std::string capacity_warnings(const std::vector<finding>& all) {
  std::string out;
  for (const auto& one : all) {
    CHECK(one.how == severity::warn);
    CHECK(!one.advice.empty());
    out += one.object + ';';
  }
  return out;
}

} // namespace

TEST_CASE("capacity: more than three nodes should have four shards each") {
  CHECK(diagnose_cluster_size(cluster_of_size(3, 1)).empty());
  CHECK(diagnose_cluster_size(cluster_of_size(16, 64)).empty());
  auto view = cluster_of_size(17, 64);
  CHECK(capacity_warnings(diagnose_cluster_size(view)) == "shards;");
  view.nodes.back().state = placement::node_state::draining;
  CHECK(capacity_warnings(diagnose_cluster_size(view)) == "shards;");
  view.nodes.back().state = placement::node_state::leaving;
  CHECK(diagnose_cluster_size(view).empty());
  view = cluster_of_size(17, 64);
  view.map.shards.clear(); // the map is not known
  CHECK(diagnose_cluster_size(view).empty());
}

TEST_CASE("capacity: the warning about the number of nodes ends when one is removed") {
  auto view = cluster_of_size(60, 256);
  CHECK(capacity_warnings(diagnose_cluster_size(view)) == "nodes;");
  view.nodes.back().state = placement::node_state::gone;
  CHECK(diagnose_cluster_size(view).empty());
}

TEST_CASE("capacity: the warning about tenants and keys begins before a page is full, and ends with deletions") {
  identity::table table;
  CHECK(diagnose_identity_space(table).empty());
  identity::page page;
  const auto store = [&] {
    ++page.version;
    REQUIRE(table.apply(7, page));
  };
  for (std::uint64_t number = 1; diagnose_identity_space(table).empty(); ++number) {
    REQUIRE(number < 1000);
    auto& tenant = page.tenants.emplace_back();
    tenant.name = std::string(200, 't') + std::to_string(1000 + number);
    tenant.number = number;
    store();
  }
  CHECK(capacity_warnings(diagnose_identity_space(table)) == "tenants and keys;");
  const auto encoded = codec::encode_identity_page(7, page);
  REQUIRE(encoded.ok());
  CHECK(encoded->size() > 48 * limits::kib);
  page.tenants.pop_back();
  store();
  CHECK(diagnose_identity_space(table).empty());
}
