#include "cluster/queue/commands/subscriptions/lifecycle.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/subscriptions/upkeep.hpp"
#include "cluster/queue/commands/subscriptions/views.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/topics/publish.hpp"
#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// A subscription that expires moves its backlog to its dead-letter queue.
constexpr std::uint16_t version_keeps_backlog = 6;
/// A subscription that ends still delivers its backlog to a healthy queue, and a deletion counts what it drops.
constexpr std::uint16_t version_closing = version_0_4;
constexpr duration closed_check_interval{1000};
/// The expiry of a closed subscription in the record of its source.
constexpr instant closed_expiry{1};

message_id parsed_id(const stored_subscription& x) { return message_id::parse26(x.record.id).value(); }

/// Writes the record and what follows from its expiry. `before` is null for a new one.
void store_subscription(work& w, const stored_subscription& x, const stored_subscription* before) {
  const std::string key = key::subscription(x.source, x.record.id);
  w.state().put(key, encode(x), before != nullptr ? std::optional(encode(*before)) : std::nullopt);
  const instant expires = x.record.expires;
  const bool was_closed = before != nullptr && before->is_closed, closes = x.is_closed && !was_closed;
  if (before == nullptr || before->record.options != x.record.options || closes ||
      (before->record.expires != expires && !was_closed) || before->record.confirmed != x.record.confirmed)
    raise_topic_revision(w, w.open(x.source));
  const bool copies_arrivals = x.record.options.controls.copies_arrivals;
  const bool keeps_expiry = before != nullptr && before->record.expires == expires;
  if (keeps_expiry && !closes && before->record.options.controls.copies_arrivals == copies_arrivals) return;
  if (!keeps_expiry && before != nullptr && before->record.expires != no_instant)
    w.state().erase(key::due(before->record.expires, {x.number}), deadline_value(x));
  if (!keeps_expiry && expires != no_instant) {
    w.state().put(key::due(expires, {x.number}), deadline_value(x), std::nullopt);
    w.note_due(expires);
  }
  queue_state& source = w.open(x.source);
  auto& list = source.record.fanout.subscribers;
  const auto at = std::ranges::lower_bound(list, parsed_id(x), {}, &subscriber::id);
  const subscriber entry =
      x.is_closed ? subscriber{parsed_id(x), closed_expiry} : subscriber{parsed_id(x), expires, copies_arrivals};
  if (before != nullptr)
    *at = entry;
  else
    list.insert(at, entry);
  source.changed = true;
}

/// An unconfirmed URL of SNS holds only requests for its confirmation, which are of no use to a queue.
bool has_dead_letter_rule(const subscription& record) {
  const subscription_options& options = record.options;
  const bool is_unconfirmed = options.format == delivery_format::sns && !record.confirmed;
  return !options.url.empty() && !options.dead_letter.empty() && !is_unconfirmed;
}

/// Gives the delivery queue the rules that follow from the options, and a new revision.
void configure_delivery(work& w, queue_state& q, const stored_subscription& x, std::optional<bool> paused) {
  const subscription_options& options = x.record.options;
  queue_record& r = q.record;
  const queue_rules before = r.rules;
  r.fanout.is_delivery = true;
  if (w.version() >= version_counts_copies) r.surcharge.subscription = surcharge_of(options);
  if (options.url.empty()) {
    r.fanout.target = forward_target{.queue = options.queue,
                                     .shard = options.shard,
                                     .fallback_ttl_s = x.fallback_ttl_s,
                                     .skips_missing = options.format == delivery_format::sns,
                                     .dead_letter = options.dead_letter,
                                     .dead_letter_shard = options.topic.dead_letter_shard};
  }
  r.fanout.is_enveloped = options.topic.enveloped;
  r.fanout.upkeep.max_backlog = options.controls.max_backlog;
  schedule_trim(w, q);
  r.rules.dead_letter.reset();
  if (has_dead_letter_rule(x.record)) {
    r.rules.dead_letter = dead_letter_rule{.queue = options.dead_letter,
                                           .shard = options.shard,
                                           .max_claims = options.max_attempts,
                                           .expired = true,
                                           .fallback_ttl_s = x.fallback_ttl_s};
  }
  if (paused) r.rules.pause_take = paused;
  if (r.rules.dead_letter != before.dead_letter && r.moves.lined > 0) w.edit_shard().line_moves = true;
  if (r.rules != before) q.shown += r.takeable();
  const bool is_new = !r.has_settings();
  r.settings_revision = w.number();
  if (is_new) r.incarnation.created = r.settings_revision;
  q.changed = true;
}

void erase_subscription(work& w, const stored_subscription& x) {
  queue_state& source = w.open(x.source);
  queue_state& q = w.open(x.delivery_queue());
  // Requested even after a failed read, so that deleting many subscriptions takes few rounds of loading.
  static_cast<void>(w.state().get(key::more_settings(q.ref)));
  static_cast<void>(w.memory(q));
  const std::uint64_t backlog = q.record.messages();
  if (w.ok()) delete_queue(w, q);
  if (!w.ok()) return;
  const bool is_deleted = x.is_closed ? x.record.ttl.count() == 0 : !has_expired(x, w.now());
  if (!is_deleted) note_discards(w, source, discard_reason::subscription_expired, backlog);
  if (is_deleted && w.version() >= version_closing)
    note_discards(w, source, discard_reason::subscription_deleted, backlog);
  if (is_deleted && w.version() >= version_arrivals && !is_reserved_for_delivery(q.ref.queue))
    remember_deletion(w.state(), q.ref);
  q.record.fanout = {};
  q.record.surcharge.subscription = 0;
  std::erase_if(source.record.fanout.subscribers, [&](const subscriber& one) { return one.id == parsed_id(x); });
  source.changed = true;
  raise_topic_revision(w, source);
  w.state().erase(key::subscription(x.source, x.record.id), encode(x));
  if (x.record.expires != no_instant) w.state().erase(key::due(x.record.expires, {x.number}), deadline_value(x));
}

/// Whether its backlog waits only for room to move.
bool has_copies_under_way(work& txn, const stored_subscription& stored) {
  if (txn.version() < version_closing) return false;
  const queue_record& delivery = txn.open(stored.delivery_queue()).record;
  const auto& target = delivery.fanout.target;
  return delivery.messages() > 0 && target && target->missing_since == no_instant &&
         !delivery.rules.pause_take.value_or(false) && !delivery.rules.has_rate();
}

/// Keeps later subscriptions to the same queue from overtaking a closed one, until after its next check.
void hold_successors(work& txn, const queue_state& source, const message_id& closed_id) {
  const auto delivery_of = [&](const message_id& id) -> queue_state& {
    return txn.open({source.ref.tenant, delivery_queue_name(source.ref.queue, id.text26())});
  };
  const queue_record& closed = delivery_of(closed_id).record;
  if (!closed.fanout.target || closed.messages() == 0) return;
  for (const subscriber& one : source.record.fanout.subscribers) {
    queue_state& other = delivery_of(one.id);
    auto& target = other.record.fanout.target;
    const bool is_later = !is_closed(one) || other.record.incarnation.created > closed.incarnation.created;
    if (!is_later || !target || target->queue != closed.fanout.target->queue) continue;
    target->retry_at = std::max(target->retry_at, txn.now() + 2 * closed_check_interval);
    other.changed = true;
  }
}

void wait_for_closed(work& txn, const queue_state& source) {
  for (const subscriber& one : source.record.fanout.subscribers)
    if (is_closed(one)) hold_successors(txn, source, one.id);
}

/// Erases the subscription, or closes it and checks again a second later.
void end_subscription(work& txn, const stored_subscription& stored) {
  if (!has_copies_under_way(txn, stored)) return erase_subscription(txn, stored);
  const queue_state& source = txn.open(stored.source);
  if (!txn.ok()) return;
  stored_subscription closed = stored;
  closed.is_closed = true;
  if (!has_expired(stored, txn.now())) closed.record.ttl = duration{0}; // tells a deletion from an expiry
  closed.record.expires = txn.now() + closed_check_interval;
  store_subscription(txn, closed, &stored);
  hold_successors(txn, source, parsed_id(closed));
}

bool has_backlog_to_keep(work& txn, const stored_subscription& stored) {
  if (txn.version() < version_keeps_backlog || !has_dead_letter_rule(stored.record)) return false;
  return txn.open(stored.delivery_queue()).record.messages() > 0;
}

bool is_allowed_target(const queue_ref& source, const subscription_options& options) {
  // Copies that went from one delivery queue to another could go round in a circle.
  return is_valid(options) && options.queue != source.queue && !looks_like_delivery_queue(options.queue) &&
         !looks_like_delivery_queue(options.dead_letter);
}

/// Another subscription of the source that has the same target. Expired ones are deleted on the way.
std::optional<stored_subscription> find_same_target(work& w, const queue_state& source, const subscribe& what) {
  const subscription_options& options = what.options.value();
  std::optional<stored_subscription> found;
  for (auto& one : read_subscriptions(w, source)) {
    const bool is_other = what.action == subscribe_action::create || one.record.id != what.id;
    if (has_expired(one, w.now())) {
      if (!has_backlog_to_keep(w, one) && !has_copies_under_way(w, one)) erase_subscription(w, one);
    } else if (is_other && one.record.options.url == options.url && one.record.options.queue == options.queue) {
      found = std::move(one);
    }
  }
  return found;
}

void apply_members(const work& w, const subscribe& what, stored_subscription& x) {
  subscription& r = x.record;
  if (what.options) {
    r.options = *what.options;
    if (!what.resealed_previous_secret)
      x.fallback_ttl_s = static_cast<std::uint32_t>(bounded_ttl(std::nullopt, what.fallback.ttl).count() / 1000);
  }
  if (what.ttl) {
    r.ttl = bounded_ttl(what.ttl, {});
    r.expires = r.ttl.count() == 0 ? no_instant : w.now() + r.ttl;
  }
  if (what.confirmed) r.confirmed = *what.confirmed;
  if (what.resealed_previous_secret) {
    r.secret = what.secret.value_or(r.secret);
    r.previous_secret = *what.resealed_previous_secret;
  } else if (what.secret && *what.secret != r.secret) {
    const duration overlap = r.secret.empty() ? duration{0} : bounded_ttl(what.secret_overlap, {});
    r.previous_secret = overlap.count() > 0 ? r.secret : std::string();
    r.previous_secret_expires = overlap.count() > 0 ? w.now() + overlap : no_instant;
    r.secret = *what.secret;
  }
  if (what.attempt) r.last_attempt = delivery_attempt{w.now(), what.attempt->status, what.attempt->error};
}

void note_attempt(const work& w, delivery_health& health, const delivery_attempt& attempt) {
  if (health.is_gone) return; // a request that was in flight
  if (attempt.is_delivered()) {
    health = {};
    return;
  }
  if (health.since == no_instant) health.since = w.now();
  health.last = w.now();
  health.status = attempt.status;
  if (health.failures < delivery_health::failing_after) ++health.failures;
}

/// Stores what the sender reports. A report can be repeated.
void record_attempts(work& w, queue_state& q, const subscribe& what, subscription& record) {
  if (!what.attempt || w.version() < version_webhook_controls) return;
  delivery_health& health = q.record.fanout.health;
  const delivery_health before = health;
  for (const auto& attempt : what.attempts) {
    if (std::ranges::count(record.recent_attempts, attempt) > 0) continue;
    add_recent_attempt(record.recent_attempts, attempt);
    note_attempt(w, health, attempt);
  }
  if (what.attempts.empty()) { // the sender can send nothing at all, so no more failures will follow
    note_attempt(w, health, *what.attempt);
    if (health.since != no_instant) health.failures = delivery_health::failing_after;
  }
  if (what.paused.value_or(false) && what.attempt->status == status_gone) health.is_gone = true;
  q.changed = q.changed || health != before;
}

void apply_rate(work& w, queue_state& q, const subscribe& what) {
  if (!what.rate && !what.rate_period_s) return;
  settings next = settings_of(w, q);
  next.rules = q.record.rules; // a new delivery queue has no settings yet
  if (what.rate) next.rules.rate = *what.rate == 0 ? std::nullopt : what.rate;
  if (what.rate_period_s) next.rules.rate_period_s = *what.rate_period_s == 1 ? std::nullopt : what.rate_period_s;
  if (w.ok()) store_settings(w, q, next);
}

/// Whether the change may have repaired the delivery, so that the backlog should not wait for its retries.
bool ends_back_off(const subscribe& what, const subscription_options& before) {
  if (what.retries || what.paused == false) return true;
  if (!what.options || what.resealed_previous_secret) return false;
  const subscription_options& next = *what.options;
  return next.url != before.url || next.headers != before.headers ||
         next.controls.sealed_headers != before.controls.sealed_headers;
}

bool has_too_many_arrival_subscriptions(const queue_state& source, const subscribe& what) {
  const auto is_other = [&](const subscriber& one) { return one.copies_arrivals && one.id.text26() != what.id; };
  const auto others = static_cast<std::size_t>(std::ranges::count_if(source.record.fanout.subscribers, is_other));
  return what.options.value().controls.copies_arrivals && others >= arrival_subscriptions_max;
}

/// Check txn.ok().
bool has_too_large_options(work& txn, const queue_state& source, const subscribe& command) {
  if (source.record.fanout.subscribers.size() < subscriptions_per_queue_max || txn.version() < version_0_5)
    return false;
  std::uint64_t bytes = surcharge_of(command.options.value());
  for (const auto& one : read_subscriptions(txn, source))
    if (one.record.id != command.id) bytes += surcharge_of(one.record.options);
  return bytes > topic_options_mib_max * limits::mib;
}

/// Whether the account has room for options that replace those with the surcharge `before`.
errc admit_options(work& w, const queue_state& delivery, const subscribe& what, std::uint64_t before) {
  const std::uint64_t size = surcharge_of(what.options.value());
  if (size <= before || w.version() < version_counts_copies) return errc::ok;
  return join_bytes(w, delivery, what.fallback, size - delivery.record.surcharge.subscription);
}

errc check_room(work& w, const queue_state& source, const queue_state& delivery, const subscribe& what) {
  if (delivery.record.is_kept()) return errc::already_exists;
  if (source.record.fanout.subscribers.size() >= subscriptions_limit(source.record.rules.is_topic(), w.version()) ||
      has_too_many_arrival_subscriptions(source, what) || has_too_large_options(w, source, what))
    return errc::too_many_subscriptions;
  const tenant_record used = w.usage(source.ref.tenant);
  const std::uint64_t queues_max = what.fallback.tenant_queues_max, new_queues = source.record.is_in_use() ? 1 : 2;
  const bool is_over = (queues_max > 0 && used.queues + new_queues > queues_max) ||
                       (what.subscriptions_max > 0 && used.subscriptions >= what.subscriptions_max);
  return is_over ? errc::quota_exceeded : admit_options(w, delivery, what, 0);
}

subscription_reply create_subscription(work& w, queue_state& source, const subscribe& what) {
  const queue_partition& partition = source.record.partition;
  if (partition.layout.is_partitioned() || partition.is_retired()) return {errc::partitioned};
  if (source.ref.queue.size() > subscribed_name_bytes_max) return {errc::invalid_name};
  if (source.record.fanout.is_delivery || !message_id::parse26(what.id) || !what.options ||
      !is_allowed_target(source.ref, *what.options))
    return {errc::invalid_parameter};
  if (what.options->needs_topic() && !source.record.rules.is_topic()) return {errc::not_a_topic};
  queue_state& q = w.open({source.ref.tenant, delivery_queue_name(source.ref.queue, what.id)});
  if (const auto same = find_same_target(w, source, what)) return {errc::subscription_exists, view_of(w, *same)};
  const errc problem = check_room(w, source, q, what);
  const bool is_full = problem == errc::too_many_subscriptions || problem == errc::quota_exceeded;
  if (is_full && std::ranges::any_of(source.record.fanout.subscribers, is_closed))
    return {errc::busy}; // it will make room
  if (problem != errc::ok || !w.ok()) return {problem};
  stored_subscription x{.source = source.ref, .record = {.id = what.id, .created = w.now()}, .number = w.number()};
  apply_members(w, what, x);
  const bool keeps_copies =
      x.record.options.format == delivery_format::raw && x.fallback_ttl_s == 0 && w.version() >= version_0_10;
  q.record.rules.default_ttl_s = keeps_copies ? 0 : limits::default_ttl_s;
  // A target queue needs no groups here, because its copies leave in the order of their places.
  if (!x.record.options.url.empty() && source.record.rules.grouping() == group_mode::fifo)
    q.record.rules.groups = group_mode::fifo;
  apply_rate(w, q, what);
  configure_delivery(w, q, x, what.paused);
  store_subscription(w, x, nullptr);
  wait_for_closed(w, source);
  return {errc::ok, view_of(w, x)};
}

subscription_reply change_subscription(work& w, queue_state& source, const subscribe& what) {
  const auto before = read_subscription(w, key::subscription(source.ref, what.id));
  if (!before || has_expired(*before, w.now())) return {errc::subscription_not_found};
  queue_state& q = w.open(before->delivery_queue());
  if (!w.ok()) return {};
  if (what.if_revision != 0 && what.if_revision != q.record.settings_revision) return {errc::etag_mismatch};
  if (what.action == subscribe_action::erase) {
    end_subscription(w, *before);
    return {};
  }
  if (what.options) {
    if (!is_allowed_target(source.ref, *what.options) ||
        what.options->url.empty() != before->record.options.url.empty())
      return {errc::invalid_parameter};
    if (what.options->needs_topic() && !source.record.rules.is_topic()) return {errc::not_a_topic};
    if (const auto same = find_same_target(w, source, what)) return {errc::subscription_exists, view_of(w, *same)};
    if (has_too_many_arrival_subscriptions(source, what) || has_too_large_options(w, source, what))
      return {errc::too_many_subscriptions};
    const errc problem = admit_options(w, q, what, surcharge_of(before->record.options));
    if (problem != errc::ok || !w.ok()) return {problem};
  }
  stored_subscription x = *before;
  apply_members(w, what, x);
  record_attempts(w, q, what, x.record);
  apply_rate(w, q, what);
  // A 410 was about the old URL.
  const bool has_moved = q.record.fanout.health.is_gone && x.record.options.url != before->record.options.url;
  if (what.options || what.ttl || what.paused || what.confirmed || what.secret || what.rate || what.rate_period_s ||
      what.retries)
    configure_delivery(w, q, x, has_moved ? what.paused.value_or(false) : what.paused);
  if (w.version() >= version_webhook_controls) {
    const bool stays_gone = q.record.fanout.health.is_gone && !has_moved && q.record.rules.pause_take.value_or(false);
    const delivery_health health = q.record.fanout.health;
    if (ends_back_off(what, before->record.options)) retry_backlog(w, q);
    if (stays_gone) q.record.fanout.health = health;
    follow_source(w, source, q); // the source may have changed before the upgrade
  }
  store_subscription(w, x, &*before);
  wait_for_closed(w, source);
  return {errc::ok, view_of(w, x)};
}

} // namespace

bool is_closed(const subscriber& one) { return one.expires == closed_expiry; }

subscription_reply run(work& w, queue_state& source, const subscribe& what) {
  if (what.action == subscribe_action::create) return create_subscription(w, source, what);
  if (what.action != subscribe_action::erase_all) return change_subscription(w, source, what);
  if (!source.record.fanout.is_delivery) delete_subscriptions(w, source);
  return {};
}

void delete_subscriptions(work& w, queue_state& q) {
  if (q.record.fanout.is_delivery) {
    if (const auto own = read_subscription(w, key::subscription_of(q.ref))) erase_subscription(w, *own);
    return;
  }
  for (const auto& one : read_subscriptions(w, q)) end_subscription(w, one);
}

void expire_subscription(work& w, std::string_view deadline_value, std::size_t floor) {
  const auto expired = read_subscription(w, subscription_key_in(deadline_value));
  BURROW_ASSERT(expired || !w.ok());
  if (!expired) return;
  const auto backlog = has_backlog_to_keep(w, *expired) ? dead_letter_all(w, w.open(expired->delivery_queue()), floor)
                                                        : drain_result::empty;
  if (!w.ok() || backlog == drain_result::out_of_budget) return;
  if (backlog == drain_result::empty) return end_subscription(w, *expired);
  // A deadline that stayed due while the other shard is down would hold up all later ones.
  stored_subscription postponed = *expired;
  postponed.record.expires = w.now() + std::chrono::seconds(1);
  store_subscription(w, postponed, &*expired);
}

void restore_subscription(work& w, const stored_subscription& x) {
  // If the source's record was lost, it must become a topic again, or the filter would be ignored.
  queue_record& source = w.open(x.source).record;
  const auto others = static_cast<std::size_t>(std::ranges::count(source.fanout.subscribers, false, is_closed));
  const bool was_topic = x.record.options.needs_topic() || others >= subscriptions_per_queue_max;
  if (was_topic && !source.has_settings() && !x.is_closed) {
    source.rules.topic = true;
    source.settings_revision = source.incarnation.created = w.number();
  }
  queue_state& q = w.open(x.delivery_queue());
  configure_delivery(w, q, x, q.record.has_settings() ? std::nullopt : std::optional(true));
  store_subscription(w, x, nullptr);
}

void renew_subscription(work& txn, const stored_subscription& before, instant start) {
  stored_subscription renewed = before;
  renewed.record.expires = start + before.record.ttl;
  store_subscription(txn, renewed, &before);
}

bool fits_delivery_queue(const configure& what, std::uint16_t version) {
  constexpr setting_bits open_settings = bit_of(setting::default_ttl) | bit_of(setting::max_claimed) |
                                         bit_of(setting::pause_take) | bit_of(setting::labels);
  constexpr setting_bits rate_settings =
      bit_of(setting::rate) | bit_of(setting::rate_period) | bit_of(setting::rate_burst);
  const setting_bits allowed = open_settings | (version >= version_jobs ? rate_settings : 0);
  if (what.action == configure_action::forget) return what.deletes_queue;
  return what.action == configure_action::merge && (what.to.named & ~allowed) == 0;
}

} // namespace burrow::queue
