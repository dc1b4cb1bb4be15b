#include "cluster/routing/inserts/joined_insert.hpp"

#include "cluster/routing/jobs/jobs.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partitioning {

joined_insert::joined_insert(std::size_t items)
    : shards_(items) {
  reply_.items.resize(items);
  reply_.replayed = true;
}

void joined_insert::add_reply(const queue::insert_reply& reply, const zone_id& zone) {
  reply_.replayed = reply_.replayed && reply.replayed;
  reply_.dropped += reply.dropped;
  zone_ = zone;
}

void joined_insert::set(std::size_t item, shard_id shard, queue::insert_result result, errc part_problem) {
  reply_.items[item] = std::move(result);
  shards_[item] = shard;
  shared_problem_ = shared_problem_.value_or(part_problem) == part_problem ? part_problem : errc::ok;
}

void joined_insert::fail(const queue::insert& whole, const item_list& items, const error& why) {
  for (const std::size_t n : items)
    reply_.items[n].problem = whole.items[n].refused != errc::ok ? whole.items[n].refused : why.code;
  if (!error_ || is_unsure(why.code)) error_ = why;
}

/// A dialect responds to queue_not_found by reading the settings and sending all items again. That is safe only if
/// none can have been stored.
void joined_insert::resolve_missing_queue() {
  const auto is_missing = [](const auto& item) { return item.problem == errc::queue_not_found; };
  if (std::ranges::none_of(reply_.items, is_missing)) return;
  const bool may_have_stored = std::ranges::any_of(reply_.items, [](const auto& item) {
    return item.status != queue::insert_status::failed || is_unsure(item.problem);
  });
  reply_.problem = may_have_stored ? errc::ok : errc::queue_not_found;
  for (auto& item : reply_.items)
    if (may_have_stored && is_missing(item)) item.problem = errc::busy;
}

result_ptr joined_insert::take_result() {
  if (!shared_problem_ && error_) return failure(*error_);
  reply_.problem = error_ ? errc::ok : shared_problem_.value_or(errc::ok);
  reply_.replayed = reply_.replayed && !error_;
  resolve_missing_queue();
  auto joined = std::make_shared<operation_result>();
  joined->what = std::move(reply_);
  joined->shards = std::move(shards_);
  joined->zone = std::move(zone_);
  return joined;
}

} // namespace burrow::partitioning
