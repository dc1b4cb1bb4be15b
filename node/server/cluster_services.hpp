// The side of a node that looks at other nodes: its ports, how it came by its cluster, and the actors that keep it in
// there. A lone node has none of it.
#pragma once

#include "actors/common/leaders.hpp"
#include "actors/dispatch/forward_server.hpp"
#include "actors/dispatch/forwarding.hpp"
#include "actors/identity/identity_actor.hpp"
#include "actors/identity/rate_keeper.hpp"
#include "actors/membership/placement_actor.hpp"
#include "actors/membership/status_server.hpp"
#include "actors/supervision/node_supervisor.hpp"
#include "actors/transport/tls/shared_tls_context.hpp"
#include "node/admin/common/cluster_handles.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/server/join_or_bootstrap.hpp"

#include <memory>
#include <set>

namespace burrow {

class listener_table;
class loop_unit;
class missing_links;
class transport_targets;
struct peer_address;

/// The peer transports of the nodes with these cluster addresses, which are written as in `join`.
[[nodiscard]] std::vector<peer_address> peer_addresses_of(const std::string& endpoints);

class cluster_services {
 public:
  cluster_services(const settings& with, std::shared_ptr<prometheus::Registry> registry);
  ~cluster_services();
  cluster_services(const cluster_services&) = delete;
  cluster_services& operator=(const cluster_services&) = delete;

  /// For data_directory::open(): opens the peer transport and comes by a cluster, before the store knows who this node
  /// is. Errors: config_invalid (naming the setting), unavailable, io_failed.
  [[nodiscard]] node_former former(unready_reporter report);
  /// The directory is open: takes what it says of this node and the map that it keeps, and opens the peer transport if
  /// it is not. Errors: config_invalid, corrupt, io_failed.
  [[nodiscard]] result<void> know(data_directory& data);

  /// What the supervision tree needs of it.
  void fill(node_supervisor_options& options);
  /// The tree runs: starts what forwards, watches members and places replicas.
  /// Errors: config_invalid (the port of the control transport).
  [[nodiscard]] result<void> start(caf::actor_system& system, const caf::actor& supervisor,
                                   std::shared_ptr<actor_metrics> metrics,
                                   std::function<void(const node_status&)> status,
                                   std::shared_ptr<identity_store> identities, std::shared_ptr<rate_keeper> rates);
  /// Whether shard 0 leads here. Any thread; after know().
  [[nodiscard]] std::function<bool()> leads_metadata() const;
  /// After start().
  [[nodiscard]] cluster_handles handles() const;
  [[nodiscard]] forwarding forward() const;
  /// It was let in by others; else, in a new directory, it made its own cluster.
  [[nodiscard]] bool joined() const { return map_ && map_->map.epoch > placement::founding_epoch; }
  [[nodiscard]] const std::shared_ptr<listener_table>& listeners() const { return listeners_; }
  [[nodiscard]] const std::shared_ptr<join_watch>& watched_join() const { return joins_->watched_join(); }
  /// The names of the other voters of shard 0 that are not connected, by the map that the node started with.
  [[nodiscard]] std::vector<std::string> missing_voters() const;

  /// This node's replica of the shard is to see to it that there is a leader.
  void wake(shard_id shard);
  /// Tells the others that the node is stopping, and hands its leaders over. Blocks, a few seconds at most.
  void hand_over(caf::actor_system& system, membership::disk_condition disk);
  /// Hands over the leaders that have returned since hand_over(), and tells the others that it has left. Blocks too.
  void leave(caf::actor_system& system);
  /// Tells the other nodes. Any thread, between start() and hand_over().
  void announce(membership::disk_condition disk);
  /// No frame comes or goes any more.
  void stop();

 private:
  [[nodiscard]] result<void> start_transport(node_identity self);
  void host_as_founder();
  [[nodiscard]] result<void> check_learners(const data_directory& data) const;
  void watch(caf::actor_system& system);
  void start_identities(caf::actor_system& system, std::shared_ptr<identity_store> identities);
  void start_looks(caf::actor_system& system, std::shared_ptr<rate_keeper> rates);
  [[nodiscard]] result<void> start_membership(caf::actor_system& system);
  [[nodiscard]] membership::member_facts own_facts(bool draining, membership::disk_condition disk) const;

  const settings with_;
  std::shared_ptr<prometheus::Registry> registry_;
  std::shared_ptr<transport_targets> targets_;
  std::shared_ptr<join_handler> joins_;
  std::shared_ptr<listener_table> listeners_;
  std::shared_ptr<peer_transport> transport_;
  loop_unit* on_transport_ = nullptr; ///< the actors on its thread
  std::shared_ptr<leaders> table_;
  std::shared_ptr<forward_net> net_;
  traffic_options traffic_;
  std::shared_ptr<cluster_metrics> metrics_ = std::make_shared<cluster_metrics>(registry_);
  codec::node_record identity_;
  std::shared_ptr<const cluster_version> version_;
  std::shared_ptr<const rocks_store> store_;
  /// What the peer transport and the control transport have in common.
  struct listening {
    std::string address;                     ///< the host of `cluster`, resolved
    std::shared_ptr<shared_tls_context> tls; ///< null: the cluster has no certificates
  } listening_;
  std::string news_; ///< of this start, for the cluster's events
  std::uint64_t life_ = 0;
  std::optional<placement::map_order> map_;
  std::vector<hosted_replica> hosted_;
  caf::actor supervisor_, control_, membership_, placement_, forward_server_, router_, looks_, identities_, rates_,
      watcher_;
  /// What the actors and the admin API share.
  struct admin_sources {
    std::shared_ptr<status_source> status = std::make_shared<status_source>();
    std::shared_ptr<missing_links> missing;
  } sources_;
};

} // namespace burrow
