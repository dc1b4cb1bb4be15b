// The last step of a move: the source removes the message, takes it back, or sends it to another shard (README.md).
#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/departure.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/topics/missing_targets.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/parent_trails.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>
#include <map>

namespace burrow::queue {
namespace {

/// Counts a refused copy that cannot return because its subscription has ended meanwhile.
void note_copy_without_subscription(work& txn, const queue_state& delivery) {
  if (txn.version() < version_0_4 || delivery.record.fanout.is_delivery ||
      !looks_like_delivery_queue(delivery.ref.queue))
    return;
  note_discards(txn, txn.open(source_of(delivery.ref)), discard_reason::subscription_deleted, 1);
}

/// Returns a refused message to its queue. Only a copy keeps its delay. One that has expired is dropped, unless a task
/// moved it.
void take_back(work& txn, queue_state& source, const leaving_message& refused) {
  message item = refused.as_returned();
  const bool is_copy = refused.is_copy();
  // A redriven message that left a delivery queue before version_arrivals has no place on this shard. Nor has one that
  // a task moved before version_topics.
  if (refused.original.place == place{} && (refused.task != 0 || (item.id.shard() != txn.shard() && is_copy)))
    item.place = {txn.number()};
  if (item.place < source.record.incarnation.purged) {
    if (is_copy) note_copy_without_subscription(txn, source);
    if (txn.version() >= version_0_10) item.notes.progress.clear();
    correct_ending(txn, source, item, job_state::deleted);
    return txn.body_gone(item.body);
  }
  const instant due = is_copy && !item.claimed ? item.hidden_until : no_instant;
  forget_attempts(item);
  item.hidden_until = item.rerun_at = no_instant;
  item.claimed = item.rejected = false;
  // The retention may have changed while it was away.
  if (follows_retention(item.ttl_from) && item.expires != no_instant && source.record.rules.default_ttl_s) {
    const instant retained = expiry_under(item, retention_of(source.record.rules, {}));
    if (is_copy || retained == no_instant || retained > item.expires) item.expires = retained;
  }
  // Otherwise its expiry would send it to the same queue again.
  if (refused.task == 0 && item.is_gone(txn.now())) {
    correct_ending(txn, source, item, job_state::expired);
    return finish_removal(txn, source, item, removal_reason::expired);
  }
  item.expires = not_yet_due(item.expires, txn.now());
  held stored;
  put_back(txn, source, std::move(item), stored);
  if (!txn.ok() || refused.task != 0 || (is_copy && due <= txn.now())) return;
  if (is_copy)
    set_hide(txn, source, stored, due, false);
  else
    stored.now.reprieved = true;
  save(txn, source, stored);
}

/// Ends a move in the queue that it started from.
void end_move(work& txn, queue_state& source, const leaving_message& leaving, bool is_refused) {
  queue_record& record = source.record;
  const body_ref& body = leaving.moved.what.body;
  --record.moves.moving;
  record.moves.moving_bytes -= body.size;
  record.bytes -= body.size;
  record.surcharge.moving -= leaving.surcharge;
  source.changed = true;
  if (const auto& target = record.fanout.target; target && target->queue == leaving.moved.to.queue && leaving.is_copy())
    note_delivery(txn, source, is_refused);
  if (!is_refused)
    txn.body_gone(body);
  else if (!divert_refused_move(txn, source, leaving))
    take_back(txn, source, leaving);
  if (record.moves.moving == 0) record.incarnation.purged = {};
}

/// Removes an open move from the state. Nothing if it has ended already, or if the budget is spent and it has to come
/// again.
std::optional<leaving_message> close_move(work& txn, shard_id to, const move_number& number) {
  const std::string key = key::leaving(to, number);
  const auto stored = txn.state().get(key);
  if (!txn.ok() || !stored || !txn.spend()) return std::nullopt;
  auto leaving = decode_leaving(number, *stored);
  pair_record& pair = txn.pair(to);
  BURROW_ASSERT(leaving && pair.open > 0);
  txn.state().erase(key, *stored);
  --pair.open;
  pair.remove_weight(leaving->from.tenant, leaving->weight);
  --txn.edit_shard().moving;
  return leaving;
}

void find_lowest_open(work& txn, shard_id to) {
  const auto first = txn.state().scan({.from = key::leaving(to, {0, 0}),
                                       .to = key::leaving(to, {~std::uint64_t{0}, ~std::uint64_t{0}}),
                                       .order = direction::ascending,
                                       .items_max = 1});
  if (!txn.ok()) return;
  BURROW_ASSERT(!first.items.empty());
  txn.pair(to).lowest = key::move_of(first.items.front().first);
}

} // namespace

done_reply run(work& txn, const left& command) {
  done_reply out;
  const pair_record& pair = txn.pair(command.to);
  std::map<std::pair<queue_ref, std::uint64_t>, settled_moves> of_tasks;
  bool lowest_left = false;
  for (const auto& number : command.numbers) {
    auto leaving = close_move(txn, command.to, number);
    if (!txn.ok()) return out;
    if (!leaving) continue;
    lowest_left = lowest_left || number == pair.lowest;
    out.changed = true;
    const auto redirected = std::ranges::find(command.redirected, number, &redirected_move::number);
    if (redirected != command.redirected.end()) {
      static_cast<void>(open_move(txn, *std::move(leaving), redirected->route));
      continue;
    }
    queue_state& source = txn.open(leaving->from);
    if (!txn.ok()) return out;
    const bool is_refused = (leaving->moved.needs_queue || leaving->is_copy() || leaving->task != 0) &&
                            std::ranges::find(command.refused, number) != command.refused.end();
    end_move(txn, source, *leaving, is_refused);
    if (!is_refused) leave_trail(txn, leaving->moved, command.to);
    if (leaving->task == 0) continue;
    settled_moves& of_task = of_tasks[{leaving->from, leaving->task}];
    ++of_task.count;
    of_task.refused += is_refused ? 1 : 0;
  }
  if (txn.ok() && lowest_left && pair.open > 0) find_lowest_open(txn, command.to);
  for (const auto& [task, moves] : of_tasks) task_left(txn, txn.open(task.first), {task.second}, moves);
  if (txn.ok() && out.changed && txn.shard_state().lines > 0) {
    txn.edit_shard().line_moves = true;
    advance_lines(txn, txn.budget());
  }
  return out;
}

} // namespace burrow::queue
