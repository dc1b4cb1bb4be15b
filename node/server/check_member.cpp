#include "node/server/check_member.hpp"

#include "cluster/placement/route.hpp"
#include "cluster/placement/safety.hpp"
#include "node/base/files/cluster_files.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace burrow {

result<void> check_member(const settings& with) {
  if (std::error_code unseen; std::filesystem::exists(with.data + '/' + left_file, unseen))
    return error{errc::config_invalid,
                 fmt::format("data: {} belongs to a node that has left its cluster permanently; wipe it and join again",
                             with.data)};
  const auto map = read_cluster_file(with.data);
  if (!map) return map.error();
  if (!*map || (**map).nodes.size() < 2) return {};
  const auto nodes = (**map).nodes.size();
  const auto* const self = placement::find_name((**map).nodes, with.node);
  const bool others_vote = self != nullptr && placement::only_voter_of((**map).map, self->node).empty();
  if (!with.accept_loss.empty() && others_vote)
    return error{errc::config_invalid,
                 fmt::format("accept_loss: {} belongs to a cluster of {} nodes, where this node could vote with an "
                             "incomplete log. Wipe it and join again; the other nodes have replicas of its shards",
                             with.data, nodes)};
  if (in_cluster(with)) return {};
  return error{errc::config_invalid, fmt::format("data: {} belongs to a cluster of {} nodes; start it with --cluster "
                                                 "HOST:PORT, as before",
                                                 with.data, nodes)};
}

result<void> check_shards_per_account(const loaded_settings& with, const codec::node_record& stored) {
  const placement::routing actual{stored.shards, stored.shards_per_tenant};
  const placement::routing wanted{stored.shards, static_cast<std::uint16_t>(with.values.shards_per_account)};
  if (!with.is_set("shards_per_account") || wanted.tenant_shards() == actual.tenant_shards()) return {};
  return error{errc::config_invalid,
               fmt::format("shards_per_account: the cluster in {} was formed with {}, which cannot be changed to {}. "
                           "Remove the setting, or form a new cluster with the same value on every node",
                           with.values.data, actual.tenant_shards(), wanted.per_tenant)};
}

} // namespace burrow
