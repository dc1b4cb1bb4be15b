// Splits operations on partitioned queues into parts, one per shard, and joins their results. A deterministic state
// machine without I/O: the dispatcher and the simulation both drive it (README.md).
#pragma once

#include "cluster/placement/route.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/routing/operation.hpp"

#include <memory>
#include <optional>
#include <variant>
#include <vector>

namespace burrow::partitioning {

using operation_ptr = std::shared_ptr<operation>;
using result_ptr = std::shared_ptr<operation_result>;
/// Chosen by the caller.
using request_number = std::uint64_t;
/// Chosen by the router, from 1.
using part_number = std::uint64_t;

struct leader_location {
  node_id node; ///< 0 = no leader is known
  zone_id zone;
};

/// What this node knows about the cluster. It may be out of date.
class cluster_view {
 public:
  virtual ~cluster_view() = default;
  [[nodiscard]] virtual leader_location leader_of(shard_id shard) const = 0;
};

struct router_options {
  placement::routing shards;
  zone_id zone;                      ///< of this node
  std::uint16_t partitions_max = 64; ///< of one queue; 1 forbids partitions
  std::size_t layouts_max = 10'000;  ///< idle queues beyond this number are forgotten
  std::uint64_t seed = 0;            ///< where turns start, so that dispatchers do not all pick the same partition
};

/// Send `what` to the shard that it names. The caller must report exactly one result, even after withdraw_part.
struct send_part {
  part_number part = 0;
  operation_ptr what;
  /// A claim that no client will ask for again. If its outcome is unknown, the caller finds out later and undoes it.
  bool is_undone_if_unknown = false;
};
/// Stop holding the part. Its result is still expected.
struct withdraw_part {
  part_number part = 0;
};
/// Emitted exactly once for each request, even a withdrawn one, whose claims the caller must then undo.
struct finish_request {
  request_number request = 0;
  result_ptr outcome;
};
/// The request has become a long poll, and counts as one waiter of its account until it is finished. Emitted at most
/// once. If the account has too many, withdraw the request.
struct hold_request {
  request_number request = 0;
};
using effect = std::variant<send_part, withdraw_part, finish_request, hold_request>;

/// Totals since the router was created.
struct router_counters {
  std::uint64_t moved = 0, behind = 0;           ///< responses of either kind
  std::uint64_t free_local = 0, free_remote = 0; ///< inserts without a key, by the zone of their partition
  std::uint64_t parts = 0;
};

class router_state;

/// Times are those of a monotonic clock, and are never no_instant.
class router {
 public:
  /// `view` must outlive the router.
  router(router_options options, const cluster_view& view);
  router(const router&) = delete;
  router& operator=(const router&) = delete;
  ~router();

  /// False if the operation can go directly to its shard: it names one, or its queue is not known to have partitions.
  [[nodiscard]] bool wants(const operation& what) const;
  void start(request_number request, operation_ptr what, instant now);
  /// Takes over a request that was sent directly to the queue's home, and returns the number under which to report its
  /// result. A direct request must be adopted if its result is a layout_mismatch. Set its `wait` to what is left.
  [[nodiscard]] part_number adopt(request_number request, operation_ptr what, instant now);
  void completed(part_number part, result_ptr outcome, instant now);
  /// The client has left. Does nothing if the request is finished.
  void withdraw(request_number request, instant now);
  /// Finishes all long polls as if their time had run out, and holds none from now on.
  void drain(instant now);
  void tick(instant now);

  /// When to call tick(); no_instant = never.
  [[nodiscard]] instant next_deadline() const;
  /// Carry them out in order. Calling the router meanwhile is allowed.
  [[nodiscard]] std::vector<effect> take_effects();
  [[nodiscard]] bool has_effects() const;

  [[nodiscard]] std::size_t known_layouts() const;
  [[nodiscard]] const router_counters& counters() const;

 private:
  std::unique_ptr<router_state> state_;
};

} // namespace burrow::partitioning
