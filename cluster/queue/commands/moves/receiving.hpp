// The second step of a move: the target shard stores the message, refuses it or redirects it (README.md).
#pragma once

#include "cluster/queue/records/work.hpp"
#include "cluster/queue/types/arrival_rules.hpp"

namespace burrow::queue {

/// Puts a message that comes from another queue at the end of `target`. `body` is where its body is on this shard.
/// Check txn.ok().
void store_moved(work& txn, queue_state& target, moved_message moved, const body_ref& body, arrival_kind kind);

/// For a message that is not being restored.
[[nodiscard]] inline arrival_kind arrival_kind_of(const moved_message& moved) {
  if (moved.is_copy) return arrival_kind::copy;
  return moved.what.dead_letter ? arrival_kind::dead_letter : arrival_kind::redrive;
}

} // namespace burrow::queue
