// Where the partitions of a queue are, and how a shard responds to a request that was routed by another layout.
#pragma once

#include "cluster/base/error.hpp"
#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace burrow::queue {

/// The revision of a request that is meant for one shard, whatever the layout is. For the node's own jobs and views.
inline constexpr std::uint64_t any_revision = ~std::uint64_t{0};

/// A queue that never had partitions has the default layout. A *tombstone* has the home alone, and a revision.
struct layout {
  std::vector<shard_id> shards{}; ///< in the order of the partitions; the first is the home
  std::uint8_t keyed = 1;         ///< messages with a key go to this many partitions, counted from the first
  std::uint64_t revision = 0;     ///< of the home's settings; every change raises it
  bool ending = false;            ///< the queue is deleted, but some partitions may not know that yet
  // What a copy needs besides the settings.
  std::uint64_t created = 0;            ///< the first revision of the settings (settings_guard.hpp)
  std::uint64_t retention_revision = 0; ///< the last one that applied its default_ttl to stored messages
  duration retention_fallback{0};       ///< the server's default ttl when default_ttl was last applied
  /// From version 7, an insert whose only key is its idempotency key can use more than `keyed` partitions. Bit n - 1 is
  /// set if such inserts have been spread over n partitions. The highest bit is in force, and none is ever cleared.
  std::uint64_t spreads = 0;
  bool operator==(const layout&) const = default;

  [[nodiscard]] bool is_partitioned() const { return shards.size() > 1; }
  [[nodiscard]] bool is_tombstone() const { return shards.size() == 1; }
  [[nodiscard]] std::size_t partitions() const { return shards.empty() ? 1 : shards.size(); }
  /// The partition on this shard, if there is one.
  [[nodiscard]] std::optional<std::size_t> index_of(shard_id shard) const;
};

/// Whether a home could have this layout.
[[nodiscard]] bool is_valid(const layout& x);

/// The partition of a group, name, producer or idempotency key. Stored messages depend on it, so it never changes.
[[nodiscard]] std::size_t partition_of(std::string_view key, std::size_t keyed);
/// The same, given hash_of(key).low.
[[nodiscard]] std::size_t partition_of_hash(std::uint64_t hash, std::size_t keyed);

/// The reply or answer to a request whose revision is not the shard's. Nothing was done, and no reply is kept.
struct layout_mismatch {
  /// `moved`: route the request by `current`. `behind`: the shard lacks the sender's revision, and needs a copy.
  errc problem = errc::moved;
  layout current{}; ///< as this shard has it
  bool operator==(const layout_mismatch&) const = default;
};

/// The partition to which a message belongs because of its group or its name; nothing if it has neither. A name that
/// has the form of an id belongs to the partition that the id names, if the queue has one on that shard.
[[nodiscard]] inline std::optional<std::size_t> keyed_partition(const layout& of, std::string_view group,
                                                                std::string_view name) {
  if (!group.empty()) return partition_of(group, of.keyed);
  if (name.empty()) return std::nullopt;
  if (const auto id = message_id::parse26(name))
    if (const auto named = of.index_of(id->shard())) return named;
  return partition_of(name, of.keyed);
}

} // namespace burrow::queue
