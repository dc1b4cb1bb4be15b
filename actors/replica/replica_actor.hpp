// Runs one shard of this node: feeds cluster/replica what its mailbox holds, then carries out the effects, once for a
// whole drain. Starts by a fence at the log writer, then has a reader recover what is stored. Decides nothing about the
// shard, nor whose turn it is between tenants (cluster/replica/admission/admission); owns who asked what.
#pragma once

#include "actors/common/actor_metrics.hpp"
#include "actors/common/disk_activity.hpp"
#include "actors/common/node_messages.hpp"
#include "actors/common/peer_transport.hpp"
#include "actors/common/shard_notice.hpp"
#include "actors/common/shell.hpp"
#include "cluster/replica/replica.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>

#include <functional>
#include <memory>
#include <optional>

namespace burrow {

/// Told, by an actor's thread, which node leads this shard as far as its replica here knows; nobody: it does not know.
using leader_sink = std::function<void(shard_id, std::optional<node_id>)>;

struct replica_actor_options {
  replica_options shard;
  std::shared_ptr<const disk_activity> disk; ///< may be null
  start_number start; ///< higher than that of every earlier life in this process
  std::shared_ptr<store> data;
  clock_source clock;
  services helpers;
  std::shared_ptr<actor_metrics> metrics; ///< may be null
  notice_sink notice;                     ///< may be null
  std::shared_ptr<peer_transport> transport;      ///< to the rest of the group; null: there is none
  leader_sink leader;                     ///< may be null
};

/// Shards may switch to this version of the queue machine (replica::know_version).
struct know_version {
  std::uint16_t version = 1;
};

/// Understands shard_work, know_version, watch, persisted, fenced, recovered, loaded, disk_state, writer_state,
/// services, tick_atom, get_replica_state, peer_said, node_suspect, wake_group, change_group, and stop_atom (drains,
/// then ends). While it is not running it answers work with not_leader.
[[nodiscard]] caf::actor spawn_replica_actor(caf::actor_system& system, replica_actor_options options);

} // namespace burrow

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::know_version)
