#include "cluster/queue/commands/size_limits.hpp"

#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/types/shares.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace burrow::queue {
namespace {

bool exceeds_limit(std::uint64_t amount, const std::optional<std::uint64_t>& limit) {
  return limit.value_or(0) > 0 && amount > limit.value_or(0);
}

/// What the batch would leave in an empty queue. Duplicates are not stored, and a name is stored once.
queue_usage size_of_batch(const insert& command, const insert_reply& outcome) {
  queue_usage size;
  std::map<std::string_view, std::uint64_t> named;
  for (std::size_t n = 0; n < outcome.items.size(); ++n) {
    const insert_item& item = command.items[n];
    if (outcome.items[n].status == insert_status::duplicate) continue;
    size.bytes += item.body_size;
    if (item.name.empty()) {
      ++size.messages;
    } else {
      size.bytes -= std::exchange(named[item.name], item.body_size);
    }
  }
  size.messages += named.size();
  return size;
}

} // namespace

std::uint64_t own_limit(const queue_record& queue, const defaults& fallback, std::uint64_t limit,
                        std::uint64_t queue_usage::*quantity) {
  if (limit == 0) return size_limits::none;
  if (!fallback.other_partitions) return queue.share_of(limit);
  return limit - std::min(limit, *fallback.other_partitions.*quantity);
}

size_limits size_limits_of(const queue_record& queue, const defaults& fallback) {
  return {own_limit(queue, fallback, queue.rules.max_messages.value_or(0), &queue_usage::messages),
          own_limit(queue, fallback, queue.rules.max_bytes.value_or(0), &queue_usage::bytes)};
}

errc check_body_fits(work& txn, const queue_record& queue, const defaults& fallback, std::uint64_t size) {
  if (!exceeds_limit(size, queue.share_of(queue.rules.max_bytes.value_or(0)))) return errc::ok;
  if (exceeds_limit(size, queue.rules.max_bytes))
    return txn.version() >= version_whole_queue_limits ? errc::body_too_large : errc::queue_full;
  return fallback.other_partitions ? errc::ok : errc::queue_full;
}

void mark_oversized_batch(work& txn, const queue_record& queue, const insert& command, insert_reply& outcome) {
  const auto found_no_room = [](const insert_result& result) { return result.problem == errc::queue_full; };
  if (std::ranges::none_of(outcome.items, found_no_room) || txn.version() < version_whole_queue_limits) return;
  const queue_usage size = size_of_batch(command, outcome);
  if (!exceeds_limit(size.messages, queue.rules.max_messages) && !exceeds_limit(size.bytes, queue.rules.max_bytes))
    return;
  for (insert_result& result : outcome.items)
    if (found_no_room(result)) result.problem = errc::too_large;
}

errc drop_oldest(work& txn, queue_state& queue, size_limits limits, std::uint64_t size, const message* replaced,
                 std::uint64_t& dropped) {
  const queue_record& record = queue.record;
  const std::uint64_t freed = replaced != nullptr ? replaced->body.size : 0, added = replaced != nullptr ? 0 : 1;
  const auto exceeds = [&](size_limits most) {
    return record.messages() + added > most.messages || record.bytes - freed + size > most.bytes;
  };
  if (!exceeds(limits)) return errc::ok;
  const size_limits before{std::max(record.messages(), limits.messages), std::max(record.bytes - freed, limits.bytes)};
  // The share of an item covers the first message that it displaces, or a full queue would need twice its share.
  if (txn.version() >= version_shares) txn.refund(1);
  walk oldest(txn, queue, {.match_hidden = true, .page = 16});
  bool has_skipped = false;
  while (exceeds(limits)) {
    const auto next = oldest.next();
    if (!txn.ok()) return errc::not_here;
    if (!next) break;
    if (replaced != nullptr && next->item().place == replaced->place) {
      has_skipped = true;
      continue;
    }
    remove_message(txn, queue, *next, removal_reason::dropped);
    if (!txn.ok()) return errc::not_here;
    ++dropped;
    // The walk also skips expired messages that wait to move.
    if (!has_skipped && record.moves.lined == 0) advance_first(queue, next->item().place);
  }
  return exceeds(before) ? errc::busy : errc::ok;
}

std::uint64_t drop_oldest_for_copy(work& txn, queue_state& queue, std::uint64_t size) {
  std::uint64_t dropped = 0;
  // What the other partitions hold is unknown. An equal share could drop messages from a queue below its limit.
  const size_limits limits = size_limits_of(queue.record, {.other_partitions = queue_usage{}});
  const bool has_limit = limits.messages != size_limits::none || limits.bytes != size_limits::none;
  if (size > limits.bytes)
    size = 0; // emptying the queue would not make it fit
  else if (has_limit && queue.record.partition.layout.is_partitioned())
    queue.may_overflow = true;
  if (!queue.exists()) return dropped;
  txn.with_drop_allowance([&] { static_cast<void>(drop_oldest(txn, queue, limits, size, nullptr, dropped)); });
  return dropped;
}

std::uint64_t drop_overflow(work& txn, queue_state& queue, const overflow_range& range) {
  queue_record& record = queue.record;
  if (record.rules.overflow != overflow_rule::drop_oldest) return 0;
  // An empty range is a router's request for a trim by this shard's leader (cluster/routing/limits/trim_job.hpp).
  if (range == overflow_range{} && record.partition.layout.is_partitioned()) queue.may_overflow = true;
  if (!queue.exists()) return 0;
  std::uint64_t dropped = 0;
  walk oldest(txn, queue, {.match_hidden = true, .page = std::min<std::size_t>(range.count, 256)});
  while (dropped < range.count) {
    const auto message = oldest.next();
    if (!txn.ok() || !message || message->item().place > range.last) break;
    remove_message(txn, queue, *message, removal_reason::dropped);
    if (!txn.ok()) break;
    ++dropped;
    // The walk skips expired messages that wait to move. Without those, no message remains below this one.
    if (record.moves.lined > 0) continue;
    advance_first(queue, message->item().place);
  }
  return dropped;
}

} // namespace burrow::queue
