// Recomputes the state hash in bounded steps while the shard keeps serving. Machine versions 3 and 4 could remove a key
// that did not exist, which left the hash wrong on every replica: the shard could not be copied or verified.
//
//   0x14    sum:16 next    the hash of all pairs below the key `next`, without this record
#pragma once

#include "cluster/queue/records/draft.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace burrow::queue {

/// A queue that disappears leaves the list of queues to regroup. Stale entries of that list are removed, and the state
/// hash is then recomputed. shard_record::regrouping is a flag instead of a count.
inline constexpr std::uint16_t version_repairs_regroups = 5;

namespace key {
inline constexpr char rehash_family = 0x14;
} // namespace key

struct rehash_record {
  hash128 sum;
  std::string next;
};
[[nodiscard]] std::string encode(const rehash_record& x);
[[nodiscard]] std::optional<rehash_record> decode_rehash(std::string_view bytes);

[[nodiscard]] bool is_rehashing(draft& state);
/// Does nothing if a rehash is already running.
void begin_rehash(draft& state);
/// Adds this entry's changes and up to `pairs_max` more pairs to a running rehash. Every entry must call it once, after
/// its last write. Returns the hash of the state after the entry when the rehash completes.
[[nodiscard]] std::optional<hash128> continue_rehash(draft& state, std::size_t pairs_max);

} // namespace burrow::queue
