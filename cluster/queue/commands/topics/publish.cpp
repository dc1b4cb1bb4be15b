#include "cluster/queue/commands/topics/publish.hpp"

#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/subscriptions/views.hpp"
#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/records/shared_bodies.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

/// Such a schedule looks for its previous message in the queue. Check txn.ok().
bool has_skipping_schedule(work& txn, const queue_state& queue) {
  static_assert(schedules_per_queue_max <= schedules_page_max);
  return std::ranges::any_of(read_schedules(txn, queue, {}).items, &schedule::skips_overlap);
}

/// Its messages were meant for the topic, so they must not keep it from being created again. Check txn.ok().
bool is_former_topic(work& txn, const queue_state& queue) {
  return txn.version() >= version_0_5 && !queue.record.has_settings() &&
         is_deletion_remembered(txn.state(), former_topic(queue.ref));
}

/// Whether the copies would go to the subscriptions that the topic had at one moment of the request: at the read if
/// none has ended since, or now if none was added or changed. Otherwise a message could miss both a subscription and
/// its replacement. Check txn.ok().
bool is_valid_audience(work& txn, const queue_state& topic, const topic_audience& audience) {
  if (audience.revision == topic.record.settings_revision) return true;
  if (!audience.read_during_request || audience.revision < topic.record.incarnation.created) return false;
  std::size_t remaining = 0;
  bool has_newer = false;
  for (const subscriber& one : topic.record.fanout.subscribers) {
    if (one.has_expired(txn.now())) continue;
    if (std::ranges::binary_search(audience.subscriptions, one.id)) ++remaining;
    const queue_state& delivery = txn.open({topic.ref.tenant, delivery_queue_name(topic.ref.queue, one.id.text26())});
    has_newer = has_newer || delivery.record.settings_revision > audience.revision;
  }
  return remaining == audience.subscriptions.size() || !has_newer;
}

} // namespace

errc check_audience(work& txn, const queue_state& queue, const insert& command) {
  if (command.items.empty()) return errc::ok;
  if (queue.record.rules.is_topic()) {
    if (command.skips_copies) return errc::is_topic;
    return command.audience && is_valid_audience(txn, queue, *command.audience) ? errc::ok : errc::topic_changed;
  }
  if (command.audience) return errc::topic_changed;
  // The record of an imported copy is complete.
  const auto is_publish = [](const insert_item& item) {
    return item.attributes.topic && item.attributes.topic->topic.empty();
  };
  return std::ranges::any_of(command.items, is_publish) ? errc::not_a_topic : errc::ok;
}

std::vector<topic_recipient> open_recipients(work& txn, const queue_state& topic, const topic_audience& audience,
                                             const insert_item& item) {
  std::vector<topic_recipient> recipients;
  const auto& listed = audience.subscriptions;
  for (const subscriber& one : topic.record.fanout.subscribers) {
    const auto at = std::ranges::lower_bound(listed, one.id);
    if (at == listed.end() || *at != one.id || one.has_expired(txn.now())) continue;
    if (!item.recipients[static_cast<std::size_t>(at - listed.begin())]) continue;
    queue_state& delivery = txn.open({topic.ref.tenant, delivery_queue_name(topic.ref.queue, one.id.text26())});
    recipients.push_back({one.id, &delivery});
  }
  return recipients;
}

std::uint64_t published_bytes(const queue_state& topic, const insert_item& item, std::size_t copies) {
  const std::uint64_t origin = item.origin ? item.origin->queue.size() + item.origin->id.size() : 0;
  const std::uint64_t attributes = attribute_bytes(item.attributes) + topic.ref.queue.size() + origin;
  return copies * (counted_bytes(item.body_size, attributes, small_messages_free) + error_bytes(item.last_error));
}

void publish(work& txn, queue_state& topic, const std::vector<topic_recipient>& recipients, std::size_t audience,
             message& item) {
  item.place = {txn.number()};
  item.id = message_id::make(txn.date().ms, txn.shard(), item.place.value, marks_ids(txn));
  ttl_choice ttl; // otherwise each copy gets that of its queue
  if (item.ttl_from == ttl_source::own && txn.version() >= version_0_10)
    ttl = item.expires == no_instant ? duration{0} : item.expires - item.ttl_start();
  item.expires = no_instant;
  ++topic.did.inserted;
  ++topic.record.incarnation.topic.published;
  topic.record.incarnation.topic.filtered += audience - recipients.size();
  topic.changed = true;
  if (recipients.empty()) return txn.body_gone(item.body);

  item.body.shared = recipients.size() > 1;
  if (item.body.shared) share_body(txn.state(), item.body, recipients.size());
  topic_origin& origin = item.attributes.topic ? *item.attributes.topic : item.attributes.topic.emplace();
  origin.topic = topic.ref.queue;
  origin.publish = item.id;
  const bool may_wrap = origin.has(topic_flag::enveloped), must_wrap = origin.has(topic_flag::confirmation);
  for (const auto& [subscription, delivery] : recipients) {
    origin.subscription = subscription;
    origin.set(topic_flag::enveloped, must_wrap || (may_wrap && delivery->record.fanout.is_enveloped));
    give_copy(txn, *delivery, item, ttl);
  }
}

errc check_topic_change(work& txn, const queue_state& queue, const configure& command, const queue_rules& next) {
  const queue_record& record = queue.record;
  if (next.is_topic()) {
    // The last three act on takes, but a user would expect them to act on deliveries.
    if (next.partitions || next.has_rate() || next.has_back_off() || next.dead_letter) return errc::is_topic;
    if (next.keeps_endings()) return errc::is_topic;
    if (record.rules.is_topic()) return errc::ok;
    // A message that is moving comes back if its target refuses it.
    if ((queue.exists() && !is_former_topic(txn, queue)) || record.moves.moving > 0) return errc::queue_not_empty;
    return has_skipping_schedule(txn, queue) ? errc::is_topic : errc::ok;
  }
  if (!record.rules.is_topic() || command.deletes_queue) return errc::ok;
  if (record.fanout.subscribers.size() > subscriptions_per_queue_max) return errc::not_a_topic;
  const auto needs_topic = [](const stored_subscription& one) {
    return !one.is_closed && one.record.options.needs_topic();
  };
  return std::ranges::any_of(read_subscriptions(txn, queue), needs_topic) ? errc::not_a_topic : errc::ok;
}

void track_topic_deletion(work& txn, const queue_state& queue, const configure& command) {
  if (txn.version() < version_0_5) return;
  const bool forgets = command.action == configure_action::forget;
  // After DeleteTopic the name accepts no inserts.
  if (forgets && queue.record.rules.is_topic() && !(command.holds_copies() && is_reserved_for_topic(queue.ref.queue)))
    remember_deletion(txn.state(), former_topic(queue.ref));
  if (!forgets && !queue.record.has_settings()) forget_deletion(txn.state(), former_topic(queue.ref));
}

void raise_topic_revision(work& txn, queue_state& source) {
  if (!source.record.rules.is_topic()) return;
  source.record.settings_revision = txn.number();
  source.changed = true;
}

} // namespace burrow::queue
