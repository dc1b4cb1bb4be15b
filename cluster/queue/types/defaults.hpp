// The node's defaults and quotas that a command carries, because applying it may not depend on a node's settings.
#pragma once

#include "cluster/base/time.hpp"

#include <cstdint>
#include <optional>

namespace burrow::queue {

/// The quantities that max_messages, max_bytes and max_claimed limit.
struct queue_usage {
  std::uint64_t messages = 0, bytes = 0, claimed = 0;
  bool operator==(const queue_usage&) const = default;
};

/// What the proposing gateway knows and apply may not look up: server-wide defaults, used where the queue's own
/// settings are silent, and what is left of the account's quota elsewhere.
struct defaults {
  duration ttl{0}; ///< 0 = never
  duration hide{0};
  std::uint32_t body_bytes_max = 0;
  std::uint64_t claimed_max = 0; ///< 0 = no bound
  /// In the log: of this shard, 0 = no bound. On the way there: of the account (actors/common/tenant_account.hpp).
  std::uint64_t tenant_bytes_max = 0;
  std::uint64_t tenant_queues_max = 0;
  /// How much of the queue's limits its other partitions use (version_whole_queue_limits). Without it, a partition has
  /// an equal share of each limit.
  std::optional<queue_usage> other_partitions{};
  /// `ttl` is 0 because nobody has chosen one (version_0_10). See commands/subscriptions/originals.hpp.
  bool is_ttl_unset = false;
  bool operator==(const defaults&) const = default;
};

/// What bounds the memory of a queue for repeated requests. Only a command with a key or a sequence carries it.
struct dedupe_bounds {
  duration window{0};              ///< how long a key is kept where the queue's settings are silent; 0 = not at all
  std::uint64_t keys_max = 0;      ///< of the queue; 0 = no bound
  std::uint64_t producers_max = 0; ///< of the queue; 0 = no bound
  bool operator==(const dedupe_bounds&) const = default;
};

} // namespace burrow::queue
