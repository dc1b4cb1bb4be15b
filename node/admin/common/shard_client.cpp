#include "node/admin/common/shard_client.hpp"

namespace burrow {

shard_read queue_partitions::page_query(std::size_t partition, const queue::message_cursor& cursor, std::size_t limit,
                                        bool newest_first) const {
  queue::list_messages list;
  list.match_hidden = true;
  list.lifo = newest_first;
  list.limit = static_cast<std::uint32_t>(limit);
  list.from = cursor.from();
  return query(partition, std::move(list));
}

result<queue::reply> shard_client::propose_one(shard_id shard, queue::command command) const {
  return std::move(propose({shard_proposal{shard, std::move(command)}}, default_timeout).front());
}

std::optional<queue_partitions> shard_client::partitions_of(const queue_ref& name) const {
  const shard_id home = home_of(name);
  const auto stored = read_one<queue::settings_answer>({home, {name, queue::get_settings{}}});
  if (!stored) return std::nullopt;
  if (!stored->layout.is_partitioned() || stored->layout.ending) return queue_partitions{name, {home}};
  return queue_partitions{name, stored->layout.shards};
}

std::optional<queue::messages_answer> shard_client::read_page(shard_read page_query,
                                                              queue::message_cursor& cursor) const {
  auto page = read_one<queue::messages_answer>(std::move(page_query));
  if (page && !cursor.advance(*page)) page.reset();
  return page;
}

} // namespace burrow
