// What the other nodes of the cluster say when they are asked. Blocks its caller, for a bounded time.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "node/admin/common/cluster_handles.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

class other_nodes {
 public:
  other_nodes(caf::actor_system& system, node_id self, std::optional<cluster_handles> cluster)
      : system_(system)
      , self_(self)
      , cluster_(std::move(cluster)) {}

  /// The cluster as this node sees it; nothing if it runs alone, or the actors do not answer.
  [[nodiscard]] std::optional<cluster_groups> groups() const;
  /// Those that membership hears, this one too.
  [[nodiscard]] static std::vector<node_id> answering(const cluster_groups& seen);
  /// A node that does not reply within `patience` is left out.
  [[nodiscard]] std::map<node_id, node_shown> ask(const std::vector<node_id>& nodes, const codec::admin_query& query,
                                                  duration patience = duration{2000}) const;
  /// The replies of the other nodes that respond.
  [[nodiscard]] std::vector<std::string> ask_all(const codec::admin_query& query) const;

 private:
  caf::actor_system& system_;
  const node_id self_;
  const std::optional<cluster_handles> cluster_;
};

} // namespace burrow
