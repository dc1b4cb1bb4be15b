// A take with match_meta. The log has no such filter, so the dispatcher lists the messages that match, and then takes
// exactly those. One that another client takes in between is left out.
#include "actors/dispatch/steps/steps.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>

namespace burrow::dispatch_steps {
namespace {

queue::take_reply nothing_taken(const queue::messages_answer& found) {
  queue::take_reply reply;
  reply.last = found.last;
  reply.last_priority = found.last_priority;
  reply.lifo = found.lifo;
  reply.by_priority = found.by_priority;
  reply.problem = found.problem;
  reply.more = found.more;
  reply.queue_exists = found.queue_exists;
  reply.now = found.now;
  return reply;
}

/// `start`, with the place of each partition that a take has reached.
partition_cursor advanced(partition_cursor start, const partition_cursor& reached) {
  for (const auto& one : reached.places) {
    if (one.after == place{}) continue;
    if (const auto known = std::ranges::find(start.places, one.shard, &partition_place::shard);
        known != start.places.end())
      *known = one;
    else
      start.places.push_back(one);
  }
  start.first = reached.first;
  return start;
}

/// The cursor of the result stands where the search stopped, unless the take has stopped before that.
struct search_end {
  std::size_t matches = 0;
  place last_match{};
  place last{};
  std::uint8_t last_priority = 0;
  bool by_priority = false;
  bool more = false;
  std::optional<partition_cursor> cursor_before{}, cursor{};

  step operator()(operation_result& taken) const {
    auto* const reply = std::get_if<queue::take_reply>(&taken.what);
    if (reply == nullptr) return std::move(taken);
    if (reply->replayed) {
      reply->more = true; // the key does not remember whether the search had more
    } else if (has_stopped_early(*reply)) {
      reply->more = reply->more || reply->count > 0;
      if (cursor_before && taken.cursor) taken.cursor = advanced(*cursor_before, *taken.cursor);
      taken.cursor_before = cursor_before;
    } else {
      reply->last = last;
      reply->last_priority = last_priority;
      reply->by_priority = by_priority;
      reply->more = more;
      taken.cursor_before = cursor_before;
      taken.cursor = cursor;
    }
    return std::move(taken);
  }

  /// A take from partitions that gets nothing may not have visited those that have the matches, so it passes them.
  [[nodiscard]] bool has_stopped_early(const queue::take_reply& reply) const {
    return cursor_before ? reply.count > 0 && reply.count < matches : reply.last != last_match;
  }
};

step take_listed(const operation& original, const queue::messages_answer& found, const operation_result& listed) {
  auto op = std::make_shared<operation>(original);
  auto& take = std::get<queue::take>(op->what);
  take.only.clear();
  for (const auto& message : found.items) take.only.push_back(message.place);
  // If the idempotency key expires meanwhile, nothing is taken: no message has this place.
  if (found.remembered) take.only.emplace_back();
  if (listed.shard_of(0).value != 0)
    for (std::size_t i = 0; i < take.only.size(); ++i) op->only_shards.push_back(listed.shard_of(i));
  take.from.marker.clear(); // a cursor stays, because its order is remembered with the idempotency key
  op->cursor.reset();
  op->wait = duration{0};
  op->in_steps = false;
  if (found.remembered) return {std::move(op), search_end{}};
  return {std::move(op), search_end{.matches = found.items.size(),
                                    .last_match = found.items.back().place,
                                    .last = found.last,
                                    .last_priority = found.last_priority,
                                    .by_priority = found.by_priority,
                                    .more = found.more,
                                    .cursor_before = listed.cursor_before,
                                    .cursor = listed.cursor}};
}

} // namespace

step take_by_meta(const dispatch_request& request) {
  const operation& original = *request.operation;
  const auto& take = std::get<queue::take>(original.what);
  queue::list_messages list;
  list.limit = std::min<std::uint32_t>(take.limit, limits::list_items_max);
  list.bytes_max = take.bytes_max; // or the cursor would pass matches for which the take has no room
  list.match_hidden = take.match_hidden;
  list.taking = take.action;
  list.order = take.order;
  list.from = take.from;
  list.match_meta = request.options.match_meta;
  list.examine_max = limits::meta_scan_messages_max;
  list.idempotency_key = take.idempotency_key;
  step search = perform(original.queue, std::move(list), [&original](operation_result& listed) -> step {
    if (const auto* const found = std::get_if<queue::messages_answer>(&listed.what)) {
      if (found->remembered || !found->items.empty()) return take_listed(original, *found, listed);
      listed.what = nothing_taken(*found);
    }
    return std::move(listed);
  });
  search.operation->wait = original.wait;
  search.operation->client = original.client;
  search.operation->cursor = original.cursor;
  return search;
}

} // namespace burrow::dispatch_steps
