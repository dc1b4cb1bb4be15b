#include "node/admin/doctor/capacity_doctor.hpp"

#include "cluster/base/limits.hpp"
#include "cluster/codec/identity_codec.hpp"
#include "cluster/placement/placement_limits.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

/// With fewer, a node that leads one shard more than the others has over a quarter more load.
constexpr std::size_t shards_per_node_min = 4;
/// Up to this size every node stores every shard, so few shards waste no node.
constexpr std::size_t fully_replicated_nodes = 3;
constexpr std::size_t node_count_warning = limits::cluster_nodes_max - 4;
constexpr std::size_t identity_page_warning_per_cent = 80;

} // namespace

std::vector<finding> diagnose_cluster_size(const placement::cluster_view& view) {
  std::size_t members = 0, staying = 0;
  for (const auto& node : view.nodes) {
    if (node.state == placement::node_state::gone) continue;
    ++members;
    if (node.state != placement::node_state::leaving) ++staying;
  }
  std::vector<finding> out;
  if (view.map.shards.empty()) return out;
  const auto shards = view.map.shards.size() - 1; // shard 0 has no queues
  if (staying > fully_replicated_nodes && shards < staying * shards_per_node_min)
    out.push_back({severity::warn, "capacity", "shards",
                   fmt::format("{} nodes share {} shard{}: with fewer than {} per node, the load is uneven", staying,
                               shards, shards == 1 ? "" : "s", shards_per_node_min),
                   fmt::format("use fewer, larger nodes, or move to a new cluster with shards = {} or more",
                               staying * shards_per_node_min)});
  if (members >= node_count_warning)
    out.push_back({severity::warn, "capacity", "nodes",
                   fmt::format("the cluster has {} of at most {} nodes", members, limits::cluster_nodes_max),
                   "use fewer, larger nodes, or move some tenants to a second cluster"});
  return out;
}

std::vector<finding> diagnose_identity_space(const identity::table& all) {
  // Encoding every page would take too long. Records are spread by hash, so the page with the most is representative.
  std::uint16_t fullest = 0;
  std::size_t records = 0;
  for (std::size_t n = 0; n < identity::pages_count; ++n) {
    const auto page = static_cast<std::uint16_t>(n);
    records += all.records_in(page);
    if (all.records_in(page) > all.records_in(fullest)) fullest = page;
  }
  const auto encoded = codec::encode_identity_page(fullest, all.page_at(fullest));
  const std::size_t per_cent = encoded ? encoded->size() * 100 / limits::registry_value_bytes_max : 100;
  if (per_cent < identity_page_warning_per_cent) return {};
  return {finding{severity::warn, "capacity", "tenants and keys",
                  fmt::format("there are {}, and a page of their table is {} % full; a full page refuses new ones",
                              records, per_cent),
                  "delete unused keys and tenants, or move some tenants to a second cluster"}};
}

} // namespace burrow
