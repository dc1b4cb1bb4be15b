// The commands that keep the partitions of a queue in step with its home. Each can be repeated, in any order.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <utility>

namespace burrow::queue {

/// Gives a partition the home's settings and layout. If the layout is `ending`, it deletes the partition instead: send
/// it to all other partitions first, and then to the home.
[[nodiscard]] inline configure copy_of(settings value, layout of_home) {
  configure copy;
  copy.to.values = std::move(value);
  copy.copied = std::move(of_home);
  return copy;
}

/// Deletes whatever a shard has of the queue, and leaves no tombstone. Only for a tenant that has no clients any more.
[[nodiscard]] inline configure erase_partition() {
  configure erase;
  erase.action = configure_action::forget;
  erase.deletes_queue = erase.erases_layout = true;
  return erase;
}

} // namespace burrow::queue
