#include "node/admin/tasks/layout_repair.hpp"

#include "cluster/queue/partitions/copy_command.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

bool store_copy(caf::actor_system& system, const shard_reach& shards, shard_id shard, queue::command copy) {
  const auto reply = order_one(system, shards, shard, std::move(copy));
  const auto* const stored = reply ? std::get_if<queue::settings_reply>(&*reply) : nullptr;
  return stored != nullptr && stored->problem == errc::ok;
}

/// The node that deleted the queue may have died before it had told all partitions. The home comes last.
bool complete_deletion(caf::actor_system& system, const shard_reach& shards, const queue_ref& name,
                       const queue::layout& ending) {
  return std::all_of(ending.shards.rbegin(), ending.shards.rend(), [&](shard_id shard) {
    return store_copy(system, shards, shard, {name, {}, queue::copy_of({}, ending)});
  });
}

} // namespace

bool repair_layout(caf::actor_system& system, const shard_reach& shards, const queue_ref& name, shard_id shard) {
  const auto settings_on = [&](shard_id where) {
    return ask_one<queue::settings_answer>(system, shards, {where, {name, queue::get_settings{}}});
  };
  // The home changes first. If it is read last, only a loss can make it the older one.
  const auto copy = settings_on(shard);
  if (!copy) return false;
  if (!copy->layout.is_partitioned()) return true;
  const auto home = copy->layout.shards.front();
  const auto original = settings_on(home);
  if (!original) return false;
  if (original->layout.ending) return complete_deletion(system, shards, name, original->layout);
  if (original->layout.revision >= copy->layout.revision) return true;
  // A layout that was created after the loss may have other shards, whose messages would be cut off in turn.
  const auto& known = original->layout.shards;
  if (std::ranges::mismatch(known, copy->layout.shards).in1 != known.end()) return true;
  if (!store_copy(system, shards, home, {name, {}, queue::copy_of(copy->value, copy->layout)})) return false;
  spdlog::warn("shard {} had lost the settings of {}/{}; restored them from its partition on shard {}", home.value,
               name.tenant, name.queue, shard.value);
  return true;
}

} // namespace burrow
