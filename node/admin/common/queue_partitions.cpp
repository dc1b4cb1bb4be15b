#include "node/admin/common/queue_partitions.hpp"

namespace burrow {

shard_question queue_partitions::page_query(std::size_t partition, const queue::message_cursor& cursor,
                                            std::size_t limit, bool newest_first) const {
  queue::list_messages list;
  list.match_hidden = true;
  list.lifo = newest_first;
  list.limit = static_cast<std::uint32_t>(limit);
  list.from = cursor.from();
  return query(partition, std::move(list));
}

std::optional<queue_partitions> ask_partitions(caf::actor_system& system, const shard_reach& shards,
                                               const placement::routing& routing, const queue_ref& name) {
  const auto home = placement::shard_of(name, routing);
  const auto stored = ask_one<queue::settings_answer>(system, shards, {home, {name, queue::get_settings{}}});
  if (!stored) return std::nullopt;
  if (!stored->layout.is_partitioned() || stored->layout.ending) return queue_partitions{name, {home}};
  return queue_partitions{name, stored->layout.shards};
}

std::optional<std::vector<shard_id>> ask_shards_of(caf::actor_system& system, const shard_reach& shards,
                                                   const placement::routing& routing, const queue_ref& name) {
  auto partitions = ask_partitions(system, shards, routing, name);
  if (!partitions) return std::nullopt;
  return std::move(partitions->shards);
}

std::optional<queue::messages_answer> read_page(caf::actor_system& system, const shard_reach& shards,
                                                shard_question page_query, queue::message_cursor& cursor) {
  auto page = ask_one<queue::messages_answer>(system, shards, std::move(page_query));
  if (page && !cursor.advance(*page)) page.reset();
  return page;
}

} // namespace burrow
