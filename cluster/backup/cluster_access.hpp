// What the coordinator of a backup or a tenant restore needs from a running cluster. Every call blocks for a bounded
// time. A node implements this with its actors, and the simulation by running its world until the result is there.
#pragma once

#include "cluster/queue/types/query.hpp"
#include "cluster/storage/store.hpp"

#include <map>
#include <vector>

namespace burrow::backup {

/// The error of pause() and report() after a cancellation or the loss of the lease. It is never retried.
inline constexpr errc stopped = errc::draining;

struct shard_command {
  shard_id shard;
  queue::command command;
  std::vector<shared_bytes> bodies{};
};

/// The log index that each shard's stored state must have reached.
using barriers = std::map<shard_id, log_index>;
/// The node whose checkpoint contains each shard.
using holders = std::map<shard_id, node_id>;

struct job_progress {
  std::uint64_t total = 0, done = 0; ///< in bytes of message bodies, including those of an earlier backup
  std::uint64_t transferred = 0;     ///< bytes actually read, which the rate limit applies to
  std::uint64_t checked = 0;         ///< bytes of earlier backups that were read back; the limit applies to them too
};

/// The part that copying needs, once the checkpoints exist.
class checkpoint_access {
 public:
  virtual ~checkpoint_access() = default;

  /// Reads a page of [from, to) from a node's checkpoint. Errors: unavailable, corrupt.
  [[nodiscard]] virtual result<scan_page> scan(node_id node, std::uint64_t cut_id, family where,
                                               const std::string& from, const std::string& to) = 0;
  /// Publishes the progress, and waits as long as the rate limit requires.
  [[nodiscard]] virtual result<void> report(const job_progress& progress) = 0;
};

class cluster_access : public checkpoint_access {
 public:
  /// Sends each command once to its shard's leader, all at the same time. Returns the replies in the same order.
  [[nodiscard]] virtual std::vector<result<queue::reply>> propose(std::vector<shard_command> commands) = 0;

  /// Each node that leads one of these shards waits for its barrier to be stored, and creates a checkpoint. A node has
  /// one checkpoint at a time. Shards for which this failed are left out of the result.
  [[nodiscard]] virtual holders checkpoint(std::uint64_t cut_id, const barriers& reached) = 0;
  /// Asks all nodes to remove that checkpoint. A node that misses this removes it when the lease ends.
  virtual void drop_checkpoints(std::uint64_t cut_id) = 0;

  [[nodiscard]] virtual result<void> pause(duration length) = 0;
  /// Fails unless this coordinator still has the lease, and renews it.
  [[nodiscard]] virtual result<void> confirm_lease() = 0;
  [[nodiscard]] virtual instant now() = 0;
};

/// A restore also reads from the shards.
class restore_access : public cluster_access {
 public:
  /// Sends the query once to the shard's leader. It reads no bodies.
  [[nodiscard]] virtual result<queue::answer> read(shard_id shard, const queue::query& query) = 0;
};

} // namespace burrow::backup
