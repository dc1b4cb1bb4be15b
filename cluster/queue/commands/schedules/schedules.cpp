#include "cluster/queue/commands/schedules/schedules.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/arrivals/destination.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/redate.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/types/jobs/schedule_guard.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::size_t schedules_page_bytes_max = std::size_t{1} << 20U, schedules_per_scan = 256;

std::optional<stored_schedule> load_schedule(work& txn, const queue_state& queue, std::string_view name) {
  if (queue.record.schedules.count == 0) return std::nullopt;
  const std::string key = key::schedule(queue.ref, name);
  const auto bytes = txn.state().get(key);
  if (!bytes) return std::nullopt;
  auto stored = decode_schedule(key, *bytes);
  BURROW_ASSERT(stored);
  return stored;
}

/// At most `limit` schedules of the queue, in the order of their names.
std::vector<stored_schedule> load_schedules(work& txn, const queue_state& queue, std::string_view after,
                                            std::size_t limit) {
  std::vector<stored_schedule> found;
  std::string from = key::schedule(queue.ref, after) + '\0', to = key::schedule(queue.ref, {});
  to.back() = 1;
  for (bool complete = queue.record.schedules.count == 0; !complete && found.size() < limit && txn.ok();) {
    const auto page = txn.state().scan({.from = from,
                                        .to = to,
                                        .order = direction::ascending,
                                        .items_max = std::min(limit - found.size(), schedules_per_scan)});
    for (const auto& [key, bytes] : page.items) {
      auto stored = decode_schedule(key, bytes);
      BURROW_ASSERT(stored);
      found.push_back(*std::move(stored));
      from = key + '\0';
    }
    complete = page.complete;
  }
  return found;
}

/// Removes the record from the state, the due index and the queue's counts. Its message stays.
void unlink_schedule(work& txn, queue_state& queue, const stored_schedule& stored) {
  const std::string key = key::schedule(queue.ref, stored.item.name);
  txn.state().erase(key, encode(stored));
  if (!stored.item.paused) {
    txn.state().erase(key::schedule_due(stored.wake_time(), stored.item.revision), key);
    --txn.edit_shard().schedules;
  }
  queue_schedules& counts = queue.record.schedules;
  --counts.count;
  counts.grouped -= stored.has_group ? 1 : 0;
  counts.bytes -= stored.message_bytes;
}

void link_schedule(work& txn, queue_state& queue, const stored_schedule& stored) {
  const std::string key = key::schedule(queue.ref, stored.item.name);
  txn.state().put(key, encode(stored), std::nullopt);
  if (!stored.item.paused) {
    txn.state().put(key::schedule_due(stored.wake_time(), stored.item.revision), key, std::nullopt);
    ++txn.edit_shard().schedules;
  }
  queue_schedules& counts = queue.record.schedules;
  ++counts.count;
  counts.grouped += stored.has_group ? 1 : 0;
  counts.bytes += stored.message_bytes;
}

void replace_schedule(work& txn, queue_state& queue, const stored_schedule& before, const stored_schedule& after) {
  unlink_schedule(txn, queue, before);
  link_schedule(txn, queue, after);
}

void erase_schedule(work& txn, queue_state& queue, const stored_schedule& stored) {
  unlink_schedule(txn, queue, stored);
  txn.state().erase_hashed(key::schedule_message(queue.ref, stored.item.name), stored.message_hash);
  queue.changed = true;
}

void describe_schedule_message(stored_schedule& stored, const schedule_message& message) {
  stored.message_hash = hash_of(key::schedule_message(stored.item.queue, stored.item.name), encode(message));
  stored.message_bytes = counted_bytes(message);
  stored.has_group = !message.attributes.group.empty();
}

void add_schedule(work& txn, queue_state& queue, const stored_schedule& stored, const schedule_message& message) {
  txn.state().put(key::schedule_message(queue.ref, stored.item.name), encode(message), std::nullopt);
  link_schedule(txn, queue, stored);
  queue.changed = true;
}

/// Forgets the due times until now. `hint` is the first due time after `hint.expected`, as a gateway computed it.
void restart_schedule(schedule& item, instant now, const schedule_run& hint) {
  item.due = item.retry_at = no_instant;
  if (item.paused) return;
  // The date may have been set back since the last run.
  if (item.last && item.last->at > now) now = std::max(now, std::min(item.last->due, item.last->at));
  if (item.timing.every_s > 0) {
    const duration interval = std::chrono::seconds(item.timing.every_s);
    item.due = item.since + interval * (std::max(now - item.since, duration{0}) / interval + 1);
    return;
  }
  item.since = now;
  if (hint.expected <= now && now < hint.due) item.due = hint.due;
}

/// Whether it is a FIFO queue of SQS.
bool requires_scheduled_group(const queue_state& queue) {
  settings rules_only;
  rules_only.rules = queue.record.rules;
  return deduplication_scope_of(queue.ref.queue, rules_only) != deduplication_scope::none;
}

errc check_schedule_message(work& txn, const queue_state& queue, const change_schedule& command) {
  const queue_record& record = queue.record;
  const schedule_message& message = command.message;
  if (record.partition.layout.ending) return errc::busy;
  if (record.fanout.is_delivery || record.partition.index != 0) return errc::invalid_parameter;
  if (!record.has_settings() && is_former_delivery_queue(txn, queue)) return errc::invalid_parameter;
  if (command.skips_overlap && record.rules.is_topic()) return errc::is_topic;
  const bool has_group = !message.attributes.group.empty();
  if (has_group && record.partition.layout.is_partitioned()) return errc::partitioned;
  if (!has_group && requires_scheduled_group(queue)) return errc::group_required;
  if (record.rules.durability == durability_level::memory && message.attributes.persistent.value_or(false))
    return errc::durability_unavailable;
  const std::uint32_t body_max = record.rules.max_body.value_or(command.fallback.body_bytes_max);
  if (body_max > 0 && message.body.size() - message.attributes.trailer_bytes > body_max) return errc::body_too_large;
  return message.ttl_s && record.rules.too_long(std::chrono::seconds(*message.ttl_s)) ? errc::ttl_too_long : errc::ok;
}

errc check_schedule_room(work& txn, const queue_state& queue, const change_schedule& command,
                         const std::optional<stored_schedule>& before) {
  if (!before && queue.record.schedules.count >= schedules_per_queue_max) return errc::quota_exceeded;
  if (!before && command.schedules_max > 0 && txn.usage(queue.ref.tenant).schedules >= command.schedules_max)
    return errc::quota_exceeded;
  return admit(txn, queue, command.fallback, counted_bytes(command.message), before ? before->message_bytes : 0);
}

/// A bulk hold never replaces one that was meant for this schedule alone.
void update_schedule_hold(schedule& item, const change_schedule& command) {
  item.is_bulk_hold = command.paused && command.is_bulk_hold && (!item.is_held || item.is_bulk_hold);
  item.is_held = command.paused;
}

errc put_schedule(work& txn, queue_state& queue, const change_schedule& command,
                  const std::optional<stored_schedule>& before) {
  stored_schedule stored = before.value_or(stored_schedule{
      .item = {.queue = queue.ref, .name = command.run.name, .created = txn.date()}, .message_hash = {}});
  schedule& item = stored.item;
  if (command.sets_hold) update_schedule_hold(item, command);
  const bool paused = command.paused || item.is_held;
  const bool has_new_timing = item.timing != command.timing, toggles_pause = item.paused != paused;
  item.timing = command.timing;
  item.paused = paused;
  item.skips_overlap = command.skips_overlap;
  describe_schedule_message(stored, command.message);
  if (stored == before) return errc::ok;
  errc problem = check_schedule_message(txn, queue, command);
  if (problem == errc::ok) problem = check_schedule_room(txn, queue, command, before);
  if (problem != errc::ok || !txn.ok()) return problem;
  item.revision = txn.number();
  item.retry_at = no_instant;
  if (has_new_timing) item.since = txn.date();
  if (has_new_timing || toggles_pause) restart_schedule(item, txn.date(), command.run);
  if (before) erase_schedule(txn, queue, *before);
  add_schedule(txn, queue, stored, command.message);
  return errc::ok;
}

void pause_schedule(work& txn, queue_state& queue, const stored_schedule& before, const change_schedule& command) {
  stored_schedule after = before;
  after.item.paused = command.paused;
  if (command.sets_hold || !command.paused) update_schedule_hold(after.item, command);
  if (after == before) return;
  after.item.revision = txn.number();
  restart_schedule(after.item, txn.date(), {});
  replace_schedule(txn, queue, before, after);
}

/// A repeated command, one of a former leader, and one that lost a race with a client all fail here.
bool is_current_run(const schedule& item, const schedule_run& planned) {
  return !item.paused && item.revision == planned.revision && item.due == planned.expected && planned.due >= item.due;
}

bool can_settle_run(const schedule& item, const schedule_run& planned, instant now) {
  return is_current_run(item, planned) && item.since < planned.due && planned.due <= now && planned.due < planned.next;
}

stored_schedule after_settled_run(stored_schedule stored, const schedule_run& planned, instant now,
                                  const char* result) {
  stored.item.due = planned.next;
  stored.item.retry_at = no_instant;
  stored.item.missed += planned.missed;
  stored.item.last = schedule_attempt{planned.due, now, result};
  return stored;
}

errc postpone_schedule(work& txn, queue_state& queue, const stored_schedule& before, const change_schedule& command) {
  const schedule_run& planned = command.run;
  if (!is_current_run(before.item, planned)) return errc::etag_mismatch;
  stored_schedule after = before;
  schedule& item = after.item;
  item.due = planned.due;
  item.missed += planned.missed;
  item.retry_at = no_instant;
  // If the date was set back since the attempt, the run is no longer due. Recording its failure would replace the time
  // of the last run, which restart_schedule needs.
  const bool is_ahead = txn.version() >= version_due_dates && planned.due > txn.date();
  if (!command.result.empty() && !is_ahead) {
    item.retry_at =
        earlier(txn.date() + schedule_retry_interval, planned.next > txn.date() ? planned.next : no_instant);
    item.last = schedule_attempt{planned.due, txn.date(), command.result};
  }
  replace_schedule(txn, queue, before, after);
  return errc::ok;
}

errc change_stored_schedule(work& txn, queue_state& queue, const stored_schedule& before,
                            const change_schedule& command) {
  if (command.action == schedule_action::postpone) return postpone_schedule(txn, queue, before, command);
  if (command.action == schedule_action::erase) erase_schedule(txn, queue, before);
  if (command.action == schedule_action::set_paused) pause_schedule(txn, queue, before, command);
  if (command.action != schedule_action::skip) return errc::ok;
  if (!can_settle_run(before.item, command.run, txn.date())) return errc::etag_mismatch;
  replace_schedule(txn, queue, before, after_settled_run(before, command.run, txn.date(), "skipped"));
  return errc::ok;
}

} // namespace

done_reply run(work& txn, queue_state& queue, const change_schedule& command) {
  done_reply out;
  const bool puts = command.action == schedule_action::put;
  if (!is_name(command.run.name) || !is_valid(command)) {
    out.problem = errc::invalid_name;
    return out;
  }
  const auto before = load_schedule(txn, queue, command.run.name);
  if (!txn.ok()) return out;
  const std::uint64_t revision = before ? before->item.revision : absent_schedule_revision;
  if (txn.version() >= version_0_10 && is_conditional(command) && command.run.revision != revision)
    out.problem = errc::etag_mismatch;
  else if (puts)
    out.problem = put_schedule(txn, queue, command, before);
  else
    out.problem = before ? change_stored_schedule(txn, queue, *before, command) : errc::schedule_not_found;
  out.changed = puts && !before && out.problem == errc::ok;
  return out;
}

errc check_schedule_run(work& txn, queue_state& queue, const schedule_run& planned) {
  const auto stored = load_schedule(txn, queue, planned.name);
  if (!txn.ok()) return errc::not_here;
  if (!stored || stored->item.revision != planned.revision) return errc::etag_mismatch;
  const bool is_manual = planned.is_manual() && txn.version() >= version_job_progress;
  if (!is_manual && !can_settle_run(stored->item, planned, txn.date())) return errc::etag_mismatch;
  // The queue may have become a FIFO queue since the schedule was stored.
  if (!stored->has_group && requires_scheduled_group(queue)) return errc::group_required;
  if (!stored->item.skips_overlap || stored->last_message.low == 0) return errc::ok;
  const bool overlaps = find(txn, queue, stored->last_message.text26()).has_value();
  if (!txn.ok()) return errc::not_here;
  return overlaps ? errc::already_exists : errc::ok;
}

void complete_schedule_run(work& txn, queue_state& queue, const schedule_run& planned, const message_id& sent) {
  const auto before = load_schedule(txn, queue, planned.name);
  BURROW_ASSERT(before || !txn.ok());
  if (!before) return;
  stored_schedule after = planned.is_manual() ? *before : after_settled_run(*before, planned, txn.date(), "sent");
  after.last_message = sent;
  replace_schedule(txn, queue, *before, after);
}

void rewind_schedule(work& txn, const stored_schedule& before) {
  stored_schedule after = before;
  schedule& item = after.item;
  const instant today = txn.date();
  const bool ran_ahead = item.last && item.last->at > today;
  const bool is_due_too_late = item.timing.every_s > 0 && item.due > today + std::chrono::seconds(item.timing.every_s);
  if (!ran_ahead && !is_due_too_late && item.since <= today) return;
  queue_state& queue = txn.open(item.queue);
  if (!txn.ok()) return;
  if (ran_ahead) item.last.reset();
  item.since = std::min(item.since, today);
  item.revision = txn.number();
  restart_schedule(item, today, {});
  replace_schedule(txn, queue, before, after);
}

void delete_schedules(work& txn, queue_state& queue) {
  const auto all = load_schedules(txn, queue, {}, queue.record.schedules.count);
  if (!txn.ok()) return;
  for (const auto& stored : all) erase_schedule(txn, queue, stored);
}

void restore_schedule(work& txn, const stored_schedule& original, const schedule_message& message) {
  stored_schedule stored = original;
  describe_schedule_message(stored, message);
  add_schedule(txn, txn.open(stored.item.queue), stored, message);
}

schedules_answer read_schedules(work& txn, const queue_state& queue, const list_schedules& request) {
  schedules_answer out{.now = txn.date()};
  const std::size_t limit = std::clamp<std::size_t>(request.limit, 1, schedules_page_max);
  std::vector<stored_schedule> found;
  if (request.name.empty())
    found = load_schedules(txn, queue, request.after, limit + 1);
  else if (auto stored = load_schedule(txn, queue, request.name))
    found.push_back(*std::move(stored));
  std::size_t bytes = 0;
  for (auto& stored : found) {
    out.more = out.items.size() == limit || bytes > schedules_page_bytes_max;
    if (out.more) break;
    schedule& item = out.items.emplace_back(std::move(stored.item));
    if (!request.with_messages) continue;
    bytes += stored.message_bytes;
    // Continues after a failed read, so that the whole page loads in one round.
    if (const auto message = txn.state().get(key::schedule_message(queue.ref, item.name)))
      item.message = decode_schedule_message(*message);
    BURROW_ASSERT(item.message || !txn.ok());
  }
  return out;
}

due_schedules_answer read_due_schedules(work& txn, const list_due_schedules& request) {
  due_schedules_answer out;
  if (txn.shard_state().schedules == 0 || request.after > txn.date()) return out;
  const auto page = txn.state().scan({.from = key::schedule_due(request.after, request.after_revision) + '\0',
                                      .to = key::schedule_due(txn.date() + duration{1}, 0),
                                      .order = direction::ascending,
                                      .items_max = schedules_per_scan});
  for (const auto& [key, schedule_key] : page.items) {
    due_schedule& item = out.items.emplace_back();
    item.at = key::deadline_of(key);
    item.revision = key::last_number(key);
    const bool is_well_formed = key::read_schedule(schedule_key, item.queue, item.name);
    BURROW_ASSERT(is_well_formed);
  }
  out.more = !page.complete && !out.items.empty();
  return out;
}

instant first_schedule_due(work& txn) {
  if (txn.shard_state().schedules == 0) return no_instant;
  const auto page = txn.state().scan({.from = std::string(1, key::schedule_due_family),
                                      .to = key::family_end(key::schedule_due_family),
                                      .order = direction::ascending,
                                      .items_max = 1});
  return page.items.empty() ? no_instant : std::max(key::deadline_of(page.items.front().first), instant{1});
}

} // namespace burrow::queue
