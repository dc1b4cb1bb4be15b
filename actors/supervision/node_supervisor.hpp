// Root of the tree and start-up order: log writer, readers, ticker, one replica actor a shard, one supervisor a tenant.
// Ends the process with the store or the log writer, which may not be restarted (cluster/README.md rule 21).
#pragma once

#include "actors/common/actor_metrics.hpp"
#include "actors/common/cluster_version.hpp"
#include "actors/common/disk_activity.hpp"
#include "actors/common/leaders.hpp"
#include "actors/common/node_limits.hpp"
#include "actors/common/peer_transport.hpp"
#include "actors/common/shard_notice.hpp"
#include "actors/common/supervisor.hpp"
#include "actors/common/tenant_budget.hpp"
#include "actors/queue/tenant_budgets.hpp"
#include "actors/replica/replica_actor.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/placement/route.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace prometheus {
class Registry;
}

namespace burrow {

/// A replica that this node has when it starts.
struct hosted_replica {
  shard_id shard;
  replica_id replica; ///< 0: what is stored; or, of a shard that was never here, made of node and shard
  bool alone = true;  ///< if it was never here: it is the whole group; else it waits to be let in, but for
  std::vector<raft::member> founders{}; ///< a group that begins with these voters
};

struct node_supervisor_options {
  node_id self;
  placement::routing routing;
  /// Injected, so that tests can replace them: detached actors in a node, event-based ones over memory_store in tests.
  std::shared_ptr<store> data;
  std::function<caf::actor(caf::actor_system&)> make_log_writer;
  std::function<caf::actor(caf::actor_system&)> make_reader;
  std::size_t readers = limits::readers;
  std::size_t shard_cache_bytes = limits::shard_cache_bytes_max;
  std::size_t replication_bytes = limits::raft_inflight_bytes_max; ///< in flight from one shard to one follower
  std::function<clock_reading()> clock; ///< of this node; tests give a virtual one
  restart_budget tenant_budget, replica_budget;
  duration passivate_after{30'000};     ///< a queue actor without work for so long ends
  std::shared_ptr<tenant_budgets> budgets = std::make_shared<tenant_budgets>();
  tenant_weight weight; ///< queue_settings::weight
  /// Whether a shard has to be checked before it serves (replica_options::check_state); null: none.
  std::function<bool(shard_id)> must_check;
  std::shared_ptr<apply_crash_marker> witness; ///< may be null
  std::shared_ptr<flight_limit> flights;       ///< may be null
  std::shared_ptr<disk_activity> disk;         ///< may be null
  notice_sink notice;                     ///< may be null
  /// Which shards have a replica here; no value: all, each a group of one.
  std::optional<std::vector<hosted_replica>> hosted;
  std::shared_ptr<peer_transport> transport;      ///< null: no other nodes
  leader_sink leader;                     ///< may be null
  /// Told the replica actors by shard whenever one of them is another; may be null.
  std::function<void(const std::vector<caf::actor>&)> replicas_changed;
  std::shared_ptr<const leaders> led_by;  ///< queue_settings::led_by
  std::optional<codec::node_record> identity; ///< as it is stored; no value: nobody keeps its format up
  std::shared_ptr<cluster_version> version;   ///< follows that format; null: a single node uses the latest version
  std::size_t queue_actors_per_tenant_max = limits::queues_per_tenant_max; ///< at a time; idle ones make room
  std::shared_ptr<prometheus::Registry> registry;
  /// The same figures as the registry's, for whoever shares them (the log writer); made here if null.
  std::shared_ptr<actor_metrics> metrics;
  duration tenant_idle_after{60'000};   ///< a tenant's supervisor without queue actors for so long ends
  duration tenant_back_off{5'000};      ///< how long a tenant with a spent budget is answered busy
  duration replica_back_off{60'000};    ///< how long a shard with a spent budget stays off
  /// Told of every actor that is started, by kind ("replica", "tenant", "ticker", "reader"): for tests.
  std::function<void(std::string_view kind, const caf::actor&)> started;
  /// Called, from an actor's thread, when the node cannot go on (log writer or store failed, budget spent): must end
  /// the process.
  std::function<void(const error&)> fatal;
};

/// Understands resolve, get_replicas, get_status, host_shard, know_version, use_router, use_webhooks, wake_shard;
/// `stop_atom` drains replicas and the log writer and ends the tree.
[[nodiscard]] caf::actor spawn_node_supervisor(caf::actor_system& system, node_supervisor_options options);

} // namespace burrow
