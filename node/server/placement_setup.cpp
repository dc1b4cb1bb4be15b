#include "node/server/placement_setup.hpp"

#include "node/base/files/cluster_files.hpp"
#include "node/base/node_process.hpp"

namespace burrow {

placement_options placement_options_of(const settings& with, const codec::node_record& identity) {
  placement_options o;
  o.self = own_entry(with, identity.node);
  o.cluster = identity.cluster;
  o.shards = identity.shards;
  o.shards_per_tenant = identity.shards_per_tenant;
  // Copies of small shards are done in a moment; a large one is bounded by its own rate (install_bytes_per_s).
  o.plan.moves_per_node = 8;
  o.plan.moves = 16;
  o.clock = read_clocks;
  return o;
}

} // namespace burrow
