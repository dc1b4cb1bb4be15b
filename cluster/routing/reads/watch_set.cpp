#include "cluster/routing/reads/watch_set.hpp"

#include "cluster/queue/types/layout.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partitioning {
namespace {

constexpr duration watch_length{30'000};
constexpr duration watch_pause_after_error{100};

} // namespace

instant watch_set::renew(queue_context& queue, job& owner, const ready_set& ready) {
  const instant now = queue.now();
  if (now >= check_leaders_at_) withdraw_stale(queue);
  instant due = no_instant;
  for (const shard_id shard : queue.layout().shards) {
    watch& current = watches_[shard];
    if (current.part != 0 || ready.is_ready(shard)) continue;
    if (current.not_before > now) {
      due = due == no_instant ? current.not_before : std::min(due, current.not_before);
      continue;
    }
    const part_number sent = queue.send(owner, shard, read_part(queue::look{}, watch_length), tag);
    current = {sent, queue.leader_of(shard).node, now + current.spacing, current.spacing};
  }
  return due;
}

/// A leader that is frozen or cut off does not hand its watches back.
void watch_set::withdraw_stale(queue_context& queue) {
  check_leaders_at_ = queue.now() + leader_check_every;
  for (auto& [shard, current] : watches_) {
    const node_id leader = queue.leader_of(shard).node;
    const bool leader_changed = leader != node_id{} && leader != current.leader;
    if (current.part != 0 && leader_changed) queue.withdraw(std::exchange(current.part, 0));
  }
}

void watch_set::withdraw_all(queue_context& queue) {
  for (const auto& [shard, current] : watches_)
    if (current.part != 0) queue.withdraw(current.part);
  watches_.clear();
}

bool watch_set::completed(const queue_context& queue, const part& sent, const operation_result& outcome) {
  const auto found = watches_.find(sent.shard);
  if (found == watches_.end() || found->second.part != sent.number) return false; // it was withdrawn
  found->second.part = 0;
  const auto* const seen = std::get_if<queue::look_answer>(&outcome.what);
  if (seen != nullptr) return seen->maybe;
  found->second.not_before = queue.now() + watch_pause_after_error;
  // While the account has too many watches, the held takes poll instead.
  return error_in(outcome).code == errc::too_many_waiters;
}

void watch_set::note_take(shard_id shard, bool found_something) {
  const auto found = watches_.find(shard);
  if (found == watches_.end()) return;
  found->second.spacing = found_something ? spacing_min : std::min(found->second.spacing * 2, spacing_max);
}

} // namespace burrow::partitioning
