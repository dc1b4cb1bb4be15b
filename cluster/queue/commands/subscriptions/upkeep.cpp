#include "cluster/queue/commands/subscriptions/upkeep.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/reindex.hpp"
#include "cluster/queue/commands/subscriptions/backlog_limit.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/walk.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {
namespace {

/// While the dead-letter queue's shard has no room for more moves, or claims may end and exceed the limit.
constexpr duration trim_pause{1000};
/// Passing over a claim costs work, and every entry must have some left to remove a copy.
constexpr std::uint64_t passed_claims_max = 64;
static_assert(passed_claims_max < limits::entry_due_max / 2);

/// Removes the oldest copies that are not claimed. Behind too many claims it finds only the visible ones.
drain_result remove_excess(work& txn, queue_state& delivery, std::size_t floor) {
  const queue_record& record = delivery.record;
  if (!exceeds_backlog_limit(record)) return drain_result::empty;
  const bool has_claims = record.claimed > 0;
  const bool reads_hidden = !has_claims || (record.delayed > 0 && record.claimed <= passed_claims_max);
  walk oldest(txn, delivery, {.match_hidden = reads_hidden, .page = 16});
  while (exceeds_backlog_limit(record) && txn.ok()) {
    if (txn.budget() <= floor) return drain_result::out_of_budget;
    auto next = oldest.next();
    if (record.moves.lined > 0 || (!next && !oldest.stopped())) return drain_result::no_room;
    if (!next || !exceeds_backlog_limit(record)) break;
    if (next->item().claimed && next->item().hidden_until > txn.now()) continue;
    const place at = next->item().place;
    if (!record.rules.dead_letter || !may_be_dead_lettered(next->item()))
      remove_message(txn, delivery, *next, removal_reason::dropped);
    else if (!try_send_off(txn, delivery, *next, dead_letter_cause::max_backlog))
      return drain_result::no_room;
    if (txn.ok() && !has_claims) advance_first(delivery, at);
  }
  return exceeds_backlog_limit(record) ? drain_result::out_of_budget : drain_result::empty;
}

/// A delay that the producer asked for has no claims. Before version 6 the sender extended the claim instead.
bool waits_for_retry(const queue_record& delivery, const held& loaded) {
  const message& item = loaded.item();
  if (!delivery.fanout.is_delivery && (item.claimed || item.postponed)) return false;
  return item.hidden_until != no_instant && item.claims > 0 && (!item.claimed || loaded.now.changed) &&
         !loaded.now.lined && !is_doomed(delivery, item);
}

/// A release takes its attempt off `claims`, but not off `claims_total`. A due date comes from a request instead.
bool waits_after_release(const held& loaded) {
  const message& item = loaded.item();
  return item.hidden_until != no_instant && !item.claimed && item.claims_total > 0 && item.due_date == no_instant &&
         !loaded.now.lined && !item.waits_for_parts();
}

bool has_retried_group(const retry_scope& scope, const std::string& group) {
  return std::ranges::find(scope.groups, group) != scope.groups.end();
}

bool is_retried(const queue_record& record, const held& loaded) {
  const retry_scope& scope = record.fanout.upkeep.scope;
  if (has_retried_group(scope, loaded.item().attributes.group))
    return waits_for_retry(record, loaded) || waits_after_release(loaded);
  return !scope.only_groups && waits_for_retry(record, loaded);
}

bool may_have_retries(const queue_record& record) {
  return !record.fanout.target && record.delayed + record.claimed > 0;
}

/// Whether a new request waits for a following pass, which all such requests share. Before version_0_8 it joins the
/// running pass and starts it again, which also ends the new delay of a job that the pass has freed.
bool waits_for_next_pass(work& txn, const delivery_upkeep& upkeep) {
  return upkeep.retry_end != place{} && txn.version() >= version_0_8;
}

/// False if the scope is full.
bool add_retried_group(retry_scope& scope, const std::string& group) {
  if (has_retried_group(scope, group)) return true;
  if (scope.groups.size() == retry_scope::groups_max) return false;
  scope.groups.push_back(group);
  return true;
}

void start_retry_pass(work& txn, queue_state& queue) {
  delivery_upkeep& upkeep = queue.record.fanout.upkeep;
  upkeep.retry_next = queue.record.first;
  upkeep.retry_end = {txn.number()};
  upkeep.due = txn.now();
  queue.changed = true;
}

/// False if it has to continue in a later entry.
bool continue_retry_pass(work& txn, queue_state& delivery, std::size_t floor) {
  const queue_record& record = delivery.record;
  delivery_upkeep& upkeep = delivery.record.fanout.upkeep;
  walk messages(txn, delivery, {.match_hidden = true, .from = upkeep.retry_next, .to = upkeep.retry_end, .page = 64});
  while (record.delayed + record.claimed > 0) {
    if (txn.budget() <= floor || !txn.ok()) return false;
    auto next = messages.next();
    if (!txn.ok() || (!next && messages.stopped())) return false;
    if (!next) break;
    upkeep.retry_next = {next->item().place.value + 1};
    if (!is_retried(record, *next)) continue;
    if (record.fanout.is_delivery) next->item().set_claim({});
    ++next->item().revision;
    set_hide(txn, delivery, *next, no_instant, false);
    save(txn, delivery, *next);
  }
  upkeep.retry_next = upkeep.retry_end = {};
  upkeep.scope = {};
  return true;
}

/// False if it has to continue in a later entry.
bool end_retry_delays(work& txn, queue_state& delivery, std::size_t floor) {
  delivery_upkeep& upkeep = delivery.record.fanout.upkeep;
  while (upkeep.retry_end != place{}) {
    if (!continue_retry_pass(txn, delivery, floor)) return false;
    if (auto next = std::exchange(upkeep.next_scope, std::nullopt)) {
      upkeep.scope = std::move(*next);
      start_retry_pass(txn, delivery);
    }
  }
  return true;
}

std::optional<group_mode> delivery_groups(const queue_rules& source) {
  return source.grouping() == group_mode::fifo ? std::optional(group_mode::fifo) : std::nullopt;
}

/// A target queue needs no groups here, because its copies leave in the order of their places.
bool lags_behind_source(const queue_record& delivery, const queue_rules& source) {
  return !delivery.fanout.target && delivery.rules.groups != delivery_groups(source);
}

void extend_waiting_copies(work& txn, queue_state& delivery, const queue_rules& before) {
  const duration fallback = std::chrono::seconds(limits::default_ttl_s);
  const auto lifetime = [](duration ttl) { return ttl.count() == 0 ? duration::max() : ttl; };
  const duration next = lifetime(retention_of(delivery.record.rules, fallback));
  const retention_change& running = delivery.record.retention;
  const bool is_covered = running.is_running() && lifetime(std::chrono::seconds(running.ttl_s)) >= next;
  if (next > lifetime(retention_of(before, fallback)) && !is_covered)
    begin_retention(txn, delivery, before, fallback, true);
}

} // namespace

void schedule_trim(const work& txn, queue_state& delivery) {
  instant& due = delivery.record.fanout.upkeep.due;
  if (due != no_instant || !may_exceed_backlog_limit(delivery.record)) return;
  due = txn.now();
  delivery.changed = true;
}

void trim_backlog(work& txn, queue_state& delivery) {
  // Passing over the same claims for each copy would use up the allowance, which other queues share.
  if (delivery.record.claimed == 0 || delivery.record.delayed == 0)
    txn.with_drop_allowance([&] { static_cast<void>(remove_excess(txn, delivery, 0)); });
  schedule_trim(txn, delivery);
}

void retry_backlog(work& txn, queue_state& delivery) {
  queue_fanout& fanout = delivery.record.fanout;
  fanout.health = {};
  delivery.changed = true;
  if (!may_have_retries(delivery.record)) return;
  if (waits_for_next_pass(txn, fanout.upkeep)) {
    fanout.upkeep.next_scope = retry_scope{.groups = fanout.upkeep.next_scope.value_or(retry_scope{}).groups};
    return;
  }
  fanout.upkeep.scope.only_groups = false;
  start_retry_pass(txn, delivery);
}

bool retry_group(work& txn, queue_state& queue, const std::string& group) {
  if (!may_have_retries(queue.record)) return true;
  delivery_upkeep& upkeep = queue.record.fanout.upkeep;
  if (waits_for_next_pass(txn, upkeep)) {
    if (!upkeep.next_scope) upkeep.next_scope = retry_scope{.only_groups = true};
    if (!add_retried_group(*upkeep.next_scope, group)) return false;
    queue.changed = true;
    return true;
  }
  if (!add_retried_group(upkeep.scope, group)) return false;
  if (upkeep.retry_end == place{}) upkeep.scope.only_groups = true;
  start_retry_pass(txn, queue);
  return true;
}

bool continue_upkeep(work& txn, queue_state& delivery, std::size_t floor) {
  instant& due = delivery.record.fanout.upkeep.due;
  if (due == no_instant || due > txn.now()) return true;
  delivery.changed = true;
  due = txn.now(); // behind the other queues that are due
  const drain_result trimmed = remove_excess(txn, delivery, floor);
  if (trimmed == drain_result::out_of_budget || !end_retry_delays(txn, delivery, floor)) return false;
  due = may_exceed_backlog_limit(delivery.record) ? txn.now() + trim_pause : no_instant;
  return true;
}

bool can_follow_source(work& txn, const queue_state& source, const queue_rules& next) {
  if (source.record.fanout.subscribers.empty() || txn.version() < version_webhook_controls) return true;
  return std::ranges::none_of(open_delivery_queues(txn, source), [&](const queue_state* delivery) {
    return lags_behind_source(delivery->record, next) && delivery->record.groups.was != 0;
  });
}

void follow_source(work& txn, const queue_state& source, queue_state& delivery) {
  if (!txn.ok() || !lags_behind_source(delivery.record, source.record.rules) || delivery.record.groups.was != 0) return;
  settings next = settings_of(txn, delivery);
  next.rules.groups = delivery_groups(source.record.rules);
  if (txn.ok()) store_settings(txn, delivery, next);
  delivery.record.settings_revision = txn.number();
  delivery.changed = true;
}

void after_settings_change(work& txn, queue_state& queue, const queue_rules& before) {
  if (!queue.record.fanout.is_used() || txn.version() < version_webhook_controls) return;
  for (queue_state* const delivery : open_delivery_queues(txn, queue)) follow_source(txn, queue, *delivery);
  if (!queue.record.fanout.is_delivery) return;
  if (before.pause_take.value_or(false) && !queue.record.rules.pause_take.value_or(false)) retry_backlog(txn, queue);
  extend_waiting_copies(txn, queue, before);
}

} // namespace burrow::queue
