// Which partition stores an item of an insert. Stored messages depend on these rules, so they never change.
#pragma once

#include "cluster/routing/operation.hpp"

#include <set>
#include <string_view>
#include <vector>

namespace burrow::partitioning {

/// Positions in the items of an insert, ascending.
using item_list = std::vector<std::size_t>;

/// The partition that a message id names, or else the one that the name hashes to.
[[nodiscard]] shard_id shard_of_name(std::string_view name, const queue::layout& layout);

struct insert_share {
  shard_id shard;
  item_list items;
  /// Its items have no key, so any partition may store them.
  [[nodiscard]] bool is_free() const { return shard.value == 0; }
};

/// Groups `items` by partition. The key of an item is the first that it has of: its receipt's shard, its group, its
/// name, its producer (with a sequence), and the request's idempotency key. In an atomic insert, an item without a key
/// of its own follows the first that has one.
[[nodiscard]] std::vector<insert_share> split_insert(const queue::insert& whole, const item_list& items,
                                                     const queue::layout& layout);

/// The other partitions to which earlier layouts sent this insert. Empty unless its only key is its idempotency key.
[[nodiscard]] std::set<shard_id> former_shards(const queue::insert& whole, const queue::layout& layout);

/// The insert of just these items and their bodies into `shard`.
[[nodiscard]] operation insert_part(const operation& whole, const item_list& items, shard_id shard,
                                    const queue::layout& layout);

/// A copy of everything that applies to the insert as a whole.
[[nodiscard]] queue::insert without_items(const queue::insert& whole);

} // namespace burrow::partitioning
