#include "node/admin/common/queue_partitions.hpp"

namespace burrow {

std::optional<queue_partitions> ask_partitions(caf::actor_system& system, const shard_reach& shards,
                                               const placement::routing& routing, const queue_ref& name) {
  const auto home = placement::shard_of(name, routing);
  const auto stored = ask_one<queue::settings_answer>(system, shards, {home, {name, queue::get_settings{}}});
  if (!stored) return std::nullopt;
  if (!stored->layout.is_partitioned() || stored->layout.ending) return queue_partitions{name, {home}};
  return queue_partitions{name, stored->layout.shards};
}

} // namespace burrow
