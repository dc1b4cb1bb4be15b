// Actor messages that carry no command or query: finding actors, Raft groups, status and supervision. The rules in
// messages.hpp apply to them too.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/result.hpp"
#include "cluster/raft/raft.hpp"
#include "cluster/replica/replica_status.hpp"

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace burrow {

// ---- whoever needs a queue or a shard -> supervisors --------------------------------------------------------------

/// To the node supervisor, which passes it on to the tenant's supervisor. Answered to `from` by `resolved`.
struct resolve {
  queue_ref queue;
  caf::actor from;
  shard_id shard{}; ///< of a partition; 0 = the queue's home
};
struct resolved {
  queue_ref queue;
  result<caf::actor> handle = errc::unavailable; ///< errors: busy (tenant's actors or restart budget), draining
  shard_id shard{};                              ///< as in `resolve`
};
/// To the node supervisor: the replica actors of all shards, index = shard number; null where there is none here.
/// Answered by `replicas`, and again whenever one of them is another, until the asker ends.
struct get_replicas {
  caf::actor from;
};
struct replicas {
  std::vector<caf::actor> by_shard;
};

// ---- of the group ------------------------------------------------------------------------------------------------

/// peer transport → replica actor: what the replica of this shard on another node said, as it came (peer.proto).
struct peer_said {
  node_id from;
  std::string bytes;
};
/// membership → replica actors: this node is suspect, dead or gone, or began a new life.
struct node_suspect {
  node_id node;
};
/// To a replica actor: somebody found no leader, or waits for an answer in vain: all voters wake.
struct wake_group {};
/// To a replica actor that leads: change the members, or hand leadership over. That it is done shows in replica_state;
/// what is refused changes nothing, and whoever still wants it asks again.
struct change_group {
  std::variant<raft::config_change, node_id> what; ///< node_id: transfer leadership there
  raft::configuration expected;                    ///< of a change: what it starts from; refused if another is in force
};

// ---- administration ---------------------------------------------------------------------------------------------

struct get_status {
  caf::actor from;
};
struct group_state {
  raft::configuration members;
  std::vector<raft::follower_progress> followers; ///< a leader's view
  std::vector<raft::member> distrusted;           ///< by the leader
  log_index configured;                           ///< of the configuration in force
  bool changing = false;                          ///< it is not committed yet, or joint; or leadership is handed over
};
struct shard_status {
  shard_id shard;
  replica_status replica;
  bool running = false;
  std::string why; ///< of a shard that is damaged or quarantined
  group_state group;
  /// It has a leader, here or on another node.
  [[nodiscard]] bool led(node_id self) const {
    return running && (replica.leads || (replica.leader && replica.leader->node != self));
  }
  /// Nothing to wait for: it has a leader, or is out of service for good.
  [[nodiscard]] bool settled(node_id self) const { return replica.damaged || replica.quarantined || led(self); }
};
/// To a replica actor (node supervisor only). Answered by `replica_state`.
struct get_replica_state {
  caf::actor from;
};
struct replica_state {
  shard_status status;
  bool disk_low = false, disk_stop = false;
};
/// To the node supervisor: run this replica of the shard, as a newcomer if it was never here, or none any more. What
/// another replica of the shard left here is erased.
struct host_shard {
  shard_id shard;
  std::optional<replica_id> replica;
};
/// To the node supervisor: hand calls between shards to this one.
struct use_router {
  caf::actor router;
};
/// To the node supervisor: nobody is known to lead this shard.
struct wake_shard {
  shard_id shard;
};
struct node_status {
  std::vector<shard_status> shards; ///< those with a replica here
  std::size_t tenants = 0, queue_actors = 0, restarts = 0;
  std::size_t leaderless = 0; ///< shards in service that have had no leader for longer than a transfer takes
  bool ready = false;         ///< no shard here is leaderless or out of service, and the disk can be written to
  bool settled = false;       ///< every shard has a leader, or is damaged or quarantined
  bool disk_low = false, disk_stop = false, disk_hung = false;
  duration sync_time{0}; ///< of the log writer's last sync
};

// ---- supervision ------------------------------------------------------------------------------------------------

struct queue_settings;
struct services;
/// Starts a tenant's webhook sender as a monitored child of its supervisor.
using sender_spawner = std::function<caf::actor(caf::event_based_actor& supervisor, const tenant_id&,
                                                const std::shared_ptr<const queue_settings>&, const services&)>;
/// `resolve` finds the tenant's webhook sender under this name, which no queue can have.
inline constexpr std::string_view webhook_sender_name = "\nwebhooks";
/// To the node supervisor: start delivering webhooks (actors/webhooks).
struct use_webhooks {
  caf::actor directory;
  sender_spawner spawn_sender;
};
/// To the node supervisor: start running schedules (actors/scheduler).
struct use_scheduler {
  caf::actor scheduler;
};
/// node supervisor → replica, tenant and queue actors: the node's helpers as they are now, after one was restarted.
struct services {
  caf::actor log_writer, ticker;
  caf::actor router; ///< takes routed_work; null on a lone node: calls between shards stay here
  std::vector<caf::actor> readers;
  use_webhooks webhooks{}; ///< empty until the node serves requests
  caf::actor scheduler{};  ///< likewise
};
/// log writer → replica actors: free space passed a mark.
struct disk_state {
  bool low = false;  ///< inserts are refused
  bool stop = false; ///< nothing is written any more
};
class shared_insert_allowance;
/// log writer → replica actors: too much waits for the disk (or no longer): new proposals are answered `busy`.
struct writer_state {
  bool busy = false;
  bool under_pressure = false;                          ///< only commands that grow the store are answered `busy`
  std::shared_ptr<shared_insert_allowance> allowance{}; ///< if set, what it admits is exempt from the pressure
  bool operator==(const writer_state&) const = default;
};
/// node supervisor → tenant supervisor: a `resolve` under a number, so that it can be asked again of a new one.
struct tenant_resolve {
  std::uint64_t number = 0;
  std::string queue;
  shard_id shard{}; ///< as in `resolve`
};
struct tenant_resolved {
  std::uint64_t number = 0;
  result<caf::actor> handle = errc::unavailable;
};
/// tenant supervisor → queue actor: end if you have been without work for so long, others need the place.
struct make_room {
  duration idle_for{0};
};
/// tenant supervisor → node supervisor: I have had no queue actor for a while; stop me if nothing is on its way to me.
struct tenant_idle {
  tenant_id tenant;
  caf::actor from;
};

} // namespace burrow

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::resolve)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::resolved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::get_replicas)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::replicas)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::peer_said)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::node_suspect)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::wake_group)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::change_group)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::get_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::get_replica_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::replica_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::host_shard)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::use_router)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::wake_shard)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::node_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::use_webhooks)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::use_scheduler)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::services)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::disk_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::writer_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::tenant_resolve)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::tenant_resolved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::make_room)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::tenant_idle)
