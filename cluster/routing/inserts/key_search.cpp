#include "cluster/routing/inserts/key_search.hpp"

#include "cluster/routing/inserts/keys.hpp"
#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

namespace burrow::partitioning {

std::size_t key_search::start(queue_context& queue, job& sender, const queue::insert& command) {
  const queue::layout& layout = queue.layout();
  if (revision_ == layout.revision) return 0;
  revision_ = layout.revision;
  holder_.reset();
  failure_.reset();
  if (expired_.revision != layout.revision) expired_ = {layout.revision};
  std::size_t reads = 0;
  for (const shard_id shard : former_shards(command, layout)) {
    if (expired_.shards.contains(shard)) continue;
    queue.send(sender, shard, read_part(queue::look{.idempotency_key = command.idempotency_key}), tag);
    ++reads;
  }
  return reads;
}

void key_search::completed(shard_id shard, const operation_result& outcome) {
  if (is_moved(outcome)) return invalidate();
  const auto* const found = std::get_if<queue::look_answer>(&outcome.what);
  if (found == nullptr) {
    failure_ = read_error(outcome);
    return;
  }
  if (found->remembered) holder_ = shard;
  if (!found->has_former_keys && revision_ == expired_.revision) expired_.shards.insert(shard);
}

} // namespace burrow::partitioning
