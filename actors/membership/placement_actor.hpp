// Where this node stands in its cluster: knows the map and the nodes, runs the replicas that the map gives to this
// node, tells the planner what the groups led here look like, and carries out its orders. Where shard 0 leads it
// also keeps
// the map: asks cluster/placement what to do next, writes that to shard 0, and only then tells the others. Decides
// nothing itself.
#pragma once

#include "actors/common/cluster_messages.hpp"
#include "actors/common/cluster_metrics.hpp"
#include "actors/common/cluster_version.hpp"
#include "actors/common/leaders.hpp"
#include "actors/common/node_messages.hpp"
#include "actors/common/peer_transport.hpp"
#include "actors/common/shell.hpp"
#include "actors/common/tenant_budget.hpp"
#include "cluster/placement/join.hpp"
#include "cluster/placement/requests.hpp"
#include "cluster/placement/safety.hpp"
#include "cluster/placement/preferred_zone.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace burrow {

/// One line of `burrow events`: what the planner did, or what happened to a node.
struct cluster_event {
  instant wall;
  std::string text;
};

class traffic_table;

/// How the shards that this node leads vote on their preferred zone.
struct traffic_options {
  std::shared_ptr<traffic_table> table; ///< null: they do not
  tenant_weight weight;                 ///< null: every account has weight 1
  bool follow = true;                   ///< the setting leaders.follow
};

struct placement_options {
  placement::node_entry self;
  hash128 cluster;
  std::uint16_t shards = 0, shards_per_tenant = 0;
  placement::map_order known;       ///< as it was kept, or as it was given with the admission; epoch 0: none
  placement::planner_options plan;
  caf::actor supervisor;
  std::shared_ptr<peer_transport> transport;
  std::shared_ptr<leaders> table;
  clock_source clock;
  duration every{1'000};
  duration every_while_moving{200}; ///< where shard 0 leads, as long as there is something to do
  /// Makes a map durable before anything is done by it; false: it is not, and must not be gone by. Otherwise a node
  /// that starts with an older map would erase a replica which the lost one gave to it.
  std::function<bool(const placement::map_order&)> keep;
  /// To a node by the control transport; may get lost.
  std::function<void(node_id to, std::string order)> send;
  /// Members to know of besides those that spoke for themselves.
  std::function<void(const std::vector<placement::node_entry>&)> introduce;
  std::function<void(const cluster_event&)> event; ///< may be null
  std::function<std::uint64_t(shard_id)> bytes_of; ///< what a replica here takes of the disk; may be null
  std::string news; ///< what became of this node before the actor ran: its first event; empty: nothing
  std::function<void(const node_status&)> status;  ///< once every `every`; may be null
  std::function<void(node_id)> lost;               ///< a node is suspect, dead or gone; may be null
  traffic_options traffic;
  std::shared_ptr<cluster_metrics> metrics;       ///< may be null
  std::shared_ptr<const cluster_version> version; ///< may be null
};

/// peer transport → placement actor: a stranger asks to be let in; `answer` is called once.
struct join_in {
  std::string question, from_address;
  std::function<void(std::string)> answer;
};
/// To a placement actor whose node is about to stop: leaders move to other nodes. Answered by `leaders_handed_over`
/// when none is left here, or nothing more can be done.
struct hand_over_leaders {
  caf::actor from;
};
struct leaders_handed_over {};
/// Administration → placement actor. Answered by `cluster_groups`.
struct get_cluster {
  caf::actor from;
};
struct cluster_groups {
  bool whole = false;               ///< where shard 0 leads has told what it knows: the view has its shards
  placement::cluster_view view;
  std::vector<membership::member> members;
  std::vector<cluster_event> events; ///< of this node, newest last
};
/// Administration → placement actor. Answered by `queue_zones`, without asking another node.
struct get_queue_zones {
  caf::actor from;
};
/// A recently used queue that this node leads, and that has the setting `zone`.
struct queue_zone {
  queue_ref queue;
  zone_id zone;
  shard_id shard;
  placement::zone_obstacle obstacle = placement::zone_obstacle::none;
  std::vector<placement::zone_votes> votes; ///< of its shard
};
struct queue_zones {
  std::vector<queue_zone> queues;
};
/// Administration → placement actor. Answered by `operator_answer`, when it is begun.
struct operator_request {
  enum class kind : unsigned char { drain, undo, decommission, move, transfer, unpin, rebalance };
  kind what = kind::drain;
  node_id node;                     ///< of drain, undo, decommission; whence of move
  node_id to;                       ///< of move and transfer
  shard_id shard;                   ///< of move, transfer and unpin
  bool dry_run = false, force = false;
  std::string reason;               ///< of a forced one
  caf::actor from;
};
struct operator_answer {
  errc problem = errc::ok; ///< not_leader: shard 0's leader gave no view; unknown_outcome: it confirmed no order
  placement::request_plan plan;
  bool begun = false;
};

/// Administration → placement actor. There is no reply: repeat it until the map has that version.
struct finalize_upgrade {
  std::uint16_t version = 0;
};

/// Understands the above, control_order_said (of kind admin.proto), members_changed, node_status, replicas,
/// shard_results and stop_atom.
/// `detached`: on a thread of its own, where `keep` waits for a disk.
[[nodiscard]] caf::actor spawn_placement_actor(caf::actor_system& system, placement_options options,
                                               bool detached = false);

} // namespace burrow

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::join_in)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::hand_over_leaders)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::leaders_handed_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::get_cluster)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::cluster_groups)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::get_queue_zones)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::queue_zones)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::finalize_upgrade)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::operator_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::operator_answer)
