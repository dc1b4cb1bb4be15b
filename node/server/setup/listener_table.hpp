// Where the nodes of the cluster listen, so that no webhook is sent there. The cluster map names only some listeners
// of other nodes, so each known port counts on each known host. Thread-safe.
#pragma once

#include "actors/text/ip_network.hpp"
#include "actors/transport/host_cache.hpp"
#include "cluster/placement/shard_map.hpp"

#include <cstdint>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace burrow {

class listener_table {
 public:
  void set_own_ports(const std::vector<std::uint16_t>& ports);
  void set_nodes(const std::vector<placement::node_entry>& nodes);
  /// Does not wait for the resolver: a node's name counts with the addresses that it last had.
  [[nodiscard]] bool contains(const ip_address& address, std::uint16_t port);

 private:
  std::mutex mutex_;
  std::set<std::uint16_t> own_ports_, node_ports_;
  std::set<std::string> node_hosts_;
  transport::host_cache resolver_;
};

} // namespace burrow
