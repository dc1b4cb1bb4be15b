// A reader's position in a partitioned queue: one place per shard. Places ascend within a shard and mean nothing on
// another, so a reader that keeps all of them sees each message that stays in the queue exactly once.
#pragma once

#include "cluster/base/ids.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace burrow::routing {

struct shard_place {
  shard_id shard;
  place after; ///< the last place that was read; 0 = none
  bool operator==(const shard_place&) const = default;
};

struct cursor {
  /// The home comes first, even if nothing was read there. A shard that is missing is read from its start.
  std::vector<shard_place> places;
  std::uint8_t first = 0; ///< the partition that the next page begins with; it rotates, so that none starves
  bool lifo = false;
  bool operator==(const cursor&) const = default;

  [[nodiscard]] place after(shard_id shard) const {
    const auto found = std::ranges::find(places, shard, &shard_place::shard);
    return found == places.end() ? place{} : found->after;
  }

  /// Notes that the reader has come to `reached` on this shard. Place 0 changes nothing.
  void advance(shard_id shard, place reached) {
    if (reached == place{}) return;
    const auto found = std::ranges::find(places, shard, &shard_place::shard);
    if (found == places.end())
      places.push_back({shard, reached});
    else
      found->after = reached;
  }
};

/// The cursor behind the n-th item of a page is `start`, advanced by the shard and place of each item up to that one.
struct page_cursors {
  cursor start; ///< where the page began, with a marker resolved
  cursor end;   ///< behind everything that the page examined
  bool operator==(const page_cursors&) const = default;
};

} // namespace burrow::routing
