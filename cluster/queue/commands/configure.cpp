// ~settings: what is set, and how a change of it takes effect. What the values mean to a message is in insert.cpp,
// take.cpp and targets.cpp.
#include "cluster/queue/commands/arrivals/destination.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/partitions/layout_changes.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/reindex.hpp"
#include "cluster/queue/commands/retries/deduplication.hpp"
#include "cluster/queue/commands/retries/forgotten_producers.hpp"
#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/commands/subscriptions/upkeep.hpp"
#include "cluster/queue/commands/topics/publish.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/types/settings_table.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/indexes/group_limits.hpp"
#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/rate_limit.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {

namespace {

errc guarded(const condition& guard, const queue_record& q) {
  if (guard.if_none_match && q.has_settings()) return errc::already_exists;
  const auto& wanted = guard.if_match;
  if (wanted.empty() || std::find(wanted.begin(), wanted.end(), q.settings_revision) != wanted.end()) return errc::ok;
  return errc::etag_mismatch;
}

void store_more(work& w, queue_state& q, const settings& next) {
  const std::string key = key::more_settings(q.ref);
  const auto stored = w.state().get(key);
  std::string bytes = encode_more(next);
  if (!w.ok() || stored.value_or(std::string()) == bytes) return;
  q.record.surcharge.settings = w.version() >= version_counts_copies ? surcharge_of_definition(bytes.size()) : 0;
  if (bytes.empty())
    w.state().erase(key, *stored);
  else
    w.state().put(key, std::move(bytes), stored);
}

} // namespace

namespace {

/// Messages that stand in line by other rules than those to come have to be indexed anew.
bool has_to_regroup(const queue_record& q, const queue_rules& next) {
  const auto most = q.rules.max_group_claimed.value_or(0), now = next.max_group_claimed.value_or(0);
  const bool raised = most > 0 && (now == 0 || now > most);
  if (q.messages() == 0) return false;
  return next.grouping() != q.rules.grouping() || (raised && next.grouping() == group_mode::fair);
}

/// Idempotency keys stay for late retries, but no longer prevent a later queue from spreading over its partitions.
void retire_memory(work& txn, queue_state& queue) {
  forgotten_producers(txn, queue).add_all();
  memory_record& memory = txn.memory(queue);
  if (memory.keys > 0 && txn.version() >= version_0_5) memory.keys_predate_deletion = true;
}

/// Removes everything that a later queue of this name could inherit.
void delete_contents(work& w, queue_state& q) {
  forget_ids(w, q);
  if (w.ok()) erase_tasks(w, q);
  if (w.ok()) empty_queue(w, q);
}

} // namespace

errc check_groups(work& w, const queue_record& q, const queue_rules& next) {
  if (!next.fit_together()) return errc::invalid_settings;
  if (next.groups == q.rules.groups && next.max_group_claimed == q.rules.max_group_claimed) return errc::ok;
  // One after the other. And an older program must not come to see such settings.
  return q.groups.was != 0 || w.version() < version_groups ? errc::busy : errc::ok;
}

void store_settings(work& w, queue_state& q, const settings& next) {
  queue_record& r = q.record;
  store_more(w, q, next);
  if (!w.ok()) return;
  // Whoever waits may be served by the new rules: more may be claimed, a pause has ended.
  const group_mode was = r.rules.grouping();
  const bool regroups = has_to_regroup(r, next.rules), other = next.rules != r.rules;
  // Those in line may go elsewhere, or nowhere, from now on.
  if (next.rules.dead_letter != r.rules.dead_letter && r.moves.lined > 0) w.edit_shard().line_moves = true;
  adapt_rate(r, next.rules, w.now());
  const queue_rules before = std::exchange(r.rules, next.rules);
  if (!r.rules.is_topic()) r.incarnation.topic = {};
  if (regroups) begin_regroup(w, q, was);
  adapt_group_limits(w, q, before);
  adapt_endings(w, q, before);
  if (other) {
    q.shown += r.takeable();
    q.altered = q.altered || r.delayed + r.claimed > 0;
  }
}

void delete_queue(work& w, queue_state& q) {
  store_more(w, q, {});
  delete_schedules(w, q);
  retire_memory(w, q);
  delete_contents(w, q);
  if (!w.ok()) return;
  erase_discards(q);
  const queue_rules before = std::exchange(q.record.rules, {});
  adapt_endings(w, q, before);
  q.record.rate = {};
  q.record.consumers = {};
  q.record.incarnation.topic = {};
  q.record.settings_revision = q.record.incarnation.created = 0;
  q.changed = true;
}

settings settings_of(work& w, const queue_state& q) {
  settings x;
  if (!q.record.has_settings()) return x;
  x.rules = q.record.rules;
  if (const auto bytes = w.state().get(key::more_settings(q.ref))) BURROW_ASSERT(decode_more(*bytes, x));
  return x;
}

namespace {

settings requested_settings(const settings& before, const configure& what) {
  if (what.action == configure_action::forget) return {};
  settings next;
  // The change is merged here and not by the gateway, so concurrent merges lose no update.
  if (what.action == configure_action::merge) next = before;
  // A client that reads the settings and writes them back does not see properties, and must not lose them.
  if (what.action == configure_action::replace) next.properties = before.properties;
  // The number cannot be lowered, so its default is of no use to a client that leaves it out.
  next.rules.partitions = before.rules.partitions;
  next = after_change(std::move(next), what.to);
  if (next.rules.partitions == 1) next.rules.partitions.reset();
  if (!next.rules.is_topic()) next.rules.topic.reset();
  return next;
}

/// Whether the queue's name makes `groups` fifo. A queue that already holds messages keeps its mode.
bool is_fifo_by_name(const queue_state& queue, const settings& before, const configure& command) {
  if (command.action == configure_action::forget) return false;
  if (queue.record.has_settings()) return keeps_fifo(queue.ref.queue, before, command.to);
  constexpr setting_bits excluding = bit_of(setting::groups) | bit_of(setting::priorities) |
                                     bit_of(setting::partitions) | bit_of(setting::order) | bit_of(setting::topic);
  return queue.ref.queue.ends_with(fifo_suffix) && !queue.exists() && (command.to.named & excluding) == 0;
}

void keep_held_pauses(const settings& before, const settings_change& change, settings& next) {
  for (const auto& direction : pause_directions) {
    if (direction.is_held(before)) {
      if (!direction.is_named(change)) next.rules.*direction.rule = true;
      next.labels.erase(direction.property);
      next.properties.insert(*before.properties.find(direction.property));
    }
    if (!direction.is_paused(next)) next.properties.erase(direction.property);
  }
}

errc check_settings(work& w, const queue_state& q, const configure& what, const settings& next) {
  const queue_record& r = q.record;
  if (const errc problem = guarded(what.guard, r); problem != errc::ok) return problem;
  const bool is_allowed = !r.fanout.is_delivery || fits_delivery_queue(what, w.version());
  if (!is_allowed || !is_valid(next)) return errc::invalid_settings;
  if (const errc problem = check_groups(w, r, next.rules); problem != errc::ok) return problem;
  if (const errc problem = check_topic_change(w, q, what, next.rules); problem != errc::ok) return problem;
  if (!what.deletes_queue && !can_follow_source(w, q, next.rules)) return errc::busy;
  // Longer ways back are found by whoever reads the settings of each queue on the way.
  if (next.rules.dead_letter && next.rules.dead_letter->queue == q.ref.queue) return errc::dead_letter_loop;
  if (what.action == configure_action::forget) return errc::ok;
  if (is_former_delivery_queue(w, q)) return errc::subscription_not_found;
  if (w.version() < version_counts_copies) return admit_queue(w, q, what.fallback);
  const std::uint64_t size = surcharge_of_definition(encode_more(next).size());
  const bool grows = size > surcharge_of_definition(encode_more(settings_of(w, q)).size());
  return admit(w, q, what.fallback, grows ? size : 0, r.surcharge.settings);
}

/// A client's change. Sets the problem and value of the reply, and whether the settings are new.
void change_settings(work& w, queue_state& q, const configure& what, settings_reply& out) {
  queue_record& r = q.record;
  const settings before = settings_of(w, q);
  if (!w.ok()) return;
  settings next = requested_settings(before, what);
  if (w.version() >= version_0_10 && is_fifo_by_name(q, before, what)) next.rules.groups = group_mode::fifo;
  if (w.version() >= version_held_pauses && what.action != configure_action::forget)
    keep_held_pauses(before, what.to, next);
  out.value = before;
  out.problem = check_settings(w, q, what, next);
  if (!w.ok() || out.problem != errc::ok) return;
  layout_plan plan = plan_layout(w, q, what, next);
  out.problem = plan.problem;
  if (!w.ok() || out.problem != errc::ok) return;
  const bool forgets = what.action == configure_action::forget;
  out.created = !r.has_settings() && !forgets;
  const bool knows_existence = w.version() >= version_existence;
  if (forgets && what.deletes_queue) {
    delete_subscriptions(w, q);
    delete_schedules(w, q);
    retire_memory(w, q);
  }
  if (!w.ok()) return;
  if (forgets && what.deletes_queue && knows_existence && r.has_settings()) delete_contents(w, q);
  // Before version_existence a deletion is logged without `deletes_queue`.
  if (forgets && (what.deletes_queue || !knows_existence)) erase_discards(q);
  if (forgets && what.deletes_queue) r.consumers = {};
  if (forgets && what.holds_copies() && r.has_settings() && w.version() >= version_arrivals)
    remember_deletion(w.state(), q.ref);
  if (out.created && w.version() >= version_arrivals) forget_deletion(w.state(), q.ref);
  track_topic_deletion(w, q, what);
  if (plan.next) note_former_keys(w, q, *plan.next);
  store_settings(w, q, next);
  if (!w.ok()) return;
  q.changed = q.changed || r.has_settings() || !forgets;
  r.settings_revision = forgets ? 0 : w.number();
  if (knows_existence && (out.created || forgets)) r.incarnation.created = r.settings_revision;
  if (what.applies_retention && !forgets && w.version() >= version_retention)
    begin_retention(w, q, before.rules, what.fallback.ttl);
  else if (!r.fanout.is_delivery)
    out.extends_ttls =
        extend_retention(w, q, before.rules, what.fallback.ttl) && (q.exists() || before.rules.partitions);
  if (w.ok()) after_settings_change(w, q, before.rules);
  if (plan.next && w.ok()) commit_layout(w, q, what, *std::move(plan.next));
  out.value = next;
}

} // namespace

settings_reply run(work& w, queue_state& q, const configure& what) {
  settings_reply out;
  if (what.copied)
    out.problem = apply_copy(w, q, what.to.values, *what.copied);
  else if (what.erases_layout)
    out.problem = erase_layout(w, q);
  else
    change_settings(w, q, what, out);
  if (!w.ok()) return out;
  if (what.copied || what.erases_layout) out.value = settings_of(w, q);
  out.revision = q.record.settings_revision;
  out.layout = q.record.partition.layout;
  return out;
}

} // namespace burrow::queue
