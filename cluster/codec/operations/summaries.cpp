// The statistics of a queue, and the lists of queues and tenants.
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write(proto::discard_tally& out, const queue::discard_tally& in) {
  const auto& [count, last] = in;
  out.set_count(count);
  out.set_last_ms(last.ms);
}

queue::discard_tally read(const proto::discard_tally& in) { return {in.count(), {in.last_ms()}}; }

void write_discards(proto::queue_summary& out, const queue::discard_counts& in) {
  const auto& [by_reason, unexpected] = in;
  for (const auto& tally : by_reason) write(*out.add_discards(), tally);
  write(*out.mutable_unexpected_discards(), unexpected);
}

queue::discard_counts read_discards(const proto::queue_summary& in) {
  queue::discard_counts out;
  // A later release may know more reasons.
  const int known = std::min(in.discards_size(), static_cast<int>(out.by_reason.size()));
  for (int i = 0; i < known; ++i) out.by_reason.at(static_cast<std::size_t>(i)) = read(in.discards(i));
  out.unexpected = read(in.unexpected_discards());
  return out;
}

void write(proto::queue_summary& out, const queue::queue_summary& in) {
  const auto& [name, visible, delayed, claimed, moving, bytes, oldest_created, oldest_visible_since, has_settings,
               blocked, is_delivery_queue, subscriptions, partition, partitions, keyed, layout_revision, discards,
               next_expiry, delivery, rate_due, schedules, topic, endings, only_feeds_subscriptions] = in;
  out.set_name(name);
  out.set_visible(visible);
  out.set_delayed(delayed);
  out.set_claimed(claimed);
  out.set_moving(moving);
  out.set_bytes_stored(bytes);
  out.set_oldest_created_ms(oldest_created.ms);
  out.set_oldest_visible_since_ms(oldest_visible_since.ms);
  out.set_has_settings(has_settings);
  out.set_blocked(blocked);
  out.set_is_delivery_queue(is_delivery_queue);
  out.set_subscriptions(subscriptions);
  out.set_only_feeds_subscriptions(only_feeds_subscriptions);
  out.set_schedules(schedules);
  out.set_rate_due_ms(rate_due.ms);
  if (delivery != queue::delivery_health{}) write(*out.mutable_delivery(), delivery);
  if (!discards.empty()) write_discards(out, discards);
  const auto& [ttl_start, expires] = next_expiry;
  out.set_oldest_ttl_start_ms(ttl_start.ms);
  out.set_oldest_expires_ms(expires.ms);
  if (topic) {
    const auto& [published, filtered, dropped] = *topic;
    auto& counts = *out.mutable_topic();
    counts.set_published(published);
    counts.set_filtered(filtered);
    counts.set_dropped(dropped);
  }
  const auto& [ending_count, ending_bytes, kept_since] = endings;
  out.set_endings(ending_count);
  out.set_ending_bytes(ending_bytes);
  out.set_endings_kept_since_ms(kept_since.ms);
  if (layout_revision == 0) return;
  out.set_layout_revision(layout_revision);
  out.set_partition(partition);
  out.set_partitions(partitions);
  out.set_keyed(keyed);
}

queue::queue_summary read(reader& r, const proto::queue_summary& in) {
  if (in.name().size() > limits::name_bytes_max) r.ok = false;
  queue::queue_summary out{in.name(),
                           in.visible(),
                           in.delayed(),
                           in.claimed(),
                           in.moving(),
                           in.bytes_stored(),
                           {in.oldest_created_ms()},
                           {in.oldest_visible_since_ms()},
                           in.has_settings(),
                           in.blocked(),
                           in.is_delivery_queue(),
                           in.subscriptions()};
  out.rate_due = {in.rate_due_ms()};
  out.only_feeds_subscriptions = in.only_feeds_subscriptions();
  out.schedules = in.schedules();
  if (in.has_delivery()) out.delivery = read(r, in.delivery());
  out.discards = read_discards(in);
  out.next_expiry = {{in.oldest_ttl_start_ms()}, {in.oldest_expires_ms()}};
  if (in.has_topic())
    out.topic = queue::topic_counts{in.topic().published(), in.topic().filtered(), in.topic().dropped()};
  out.endings = {in.endings(), in.ending_bytes(), {in.endings_kept_since_ms()}};
  if (in.layout_revision() == 0) return out;
  out.layout_revision = in.layout_revision();
  out.partition = r.narrow<std::uint8_t>(in.partition());
  out.partitions = r.narrow<std::uint8_t>(in.partitions());
  out.keyed = r.narrow<std::uint8_t>(in.keyed());
  if (out.keyed == 0 || out.keyed > out.partitions || out.partitions > limits::partitions_max) r.ok = false;
  return out;
}

void write_hold(proto::group_hold& out, const queue::group_hold& in) {
  const auto& [until, group] = in;
  out.set_until_ms(until.ms);
  out.set_group(group);
}

queue::group_hold read_hold(reader& r, const proto::group_hold& in) {
  return {{in.until_ms()}, read_name(r, in.group())};
}

void write(proto::group_waits& out, const queue::group_waits& in) {
  const auto& [held, limited, backlog_since, first_holds, last_hold] = in;
  const auto& [held_count, held_until] = held;
  const auto& [limited_count, limited_until] = limited;
  out.set_held(held_count);
  out.set_first_held_until_ms(held_until.ms);
  out.set_limited(limited_count);
  out.set_first_limited_until_ms(limited_until.ms);
  if (backlog_since) out.set_backlog_since_ms(backlog_since->ms);
  for (const auto& hold : first_holds) write_hold(*out.add_first_holds(), hold);
  if (last_hold) write_hold(*out.mutable_last_hold(), *last_hold);
}

queue::group_waits read(reader& r, const proto::group_waits& in) {
  queue::group_waits out{{in.held(), {in.first_held_until_ms()}}, {in.limited(), {in.first_limited_until_ms()}}};
  if (in.has_backlog_since_ms()) out.backlog_since = instant{in.backlog_since_ms()};
  bounded(r, in.first_holds_size(), queue::named_holds_max);
  for (const auto& hold : in.first_holds()) out.first_holds.push_back(read_hold(r, hold));
  if (in.has_last_hold()) out.last_hold = read_hold(r, in.last_hold());
  return out;
}

void write(proto::setback_counts& out, const queue::setback_counts& in) {
  const auto& [failed, failed_twice, released, released_for] = in;
  out.set_failed(failed);
  out.set_failed_twice(failed_twice);
  out.set_released(released);
  out.set_released_for_ms(ms(released_for));
}

queue::setback_counts read(reader& r, const proto::setback_counts& in) {
  return {in.failed(), in.failed_twice(), in.released(), r.time(in.released_for_ms())};
}

} // namespace

void write(proto::query& out, const queue::queue_stats&) {
  static_assert(std::is_empty_v<queue::queue_stats>);
  out.mutable_queue_stats();
}

void write(proto::answer& out, const queue::stats_answer& in) {
  const auto& [summary, last_minute, queue_exists, now, retrying, uncounted, setbacks, groups, republished_delayed,
               parts] = in;
  auto& encoded = *out.mutable_stats();
  write(*encoded.mutable_summary(), summary);
  const auto& [inserted, claimed, deleted, expired, dead, retried, rejected, finished, failed, abandoned, refused_by,
               republished] = last_minute;
  encoded.set_inserted(inserted);
  encoded.set_claimed(claimed);
  encoded.set_deleted(deleted);
  encoded.set_expired(expired);
  encoded.set_dead(dead);
  encoded.set_retried(retried);
  encoded.set_rejected(rejected);
  encoded.set_finished(finished);
  encoded.set_failed(failed);
  encoded.set_abandoned(abandoned);
  encoded.set_refused_by(refused_by);
  encoded.set_republished(republished);
  encoded.set_republished_delayed(republished_delayed);
  write(*encoded.mutable_setbacks(), setbacks);
  if (groups != queue::group_waits{}) write(*encoded.mutable_groups(), groups);
  encoded.set_retrying(retrying);
  if (parts != queue::parts_summary{}) write(*encoded.mutable_parts(), parts);
  encoded.set_uncounted_ms(static_cast<std::uint32_t>(uncounted.count()));
  encoded.set_queue_exists(queue_exists);
  encoded.set_now_ms(now.ms);
}

queue::stats_answer read(reader& r, const proto::stats_answer& in) {
  return {read(r, in.summary()),
          {in.inserted(), in.claimed(), in.deleted(), in.expired(), in.dead(), in.retried(), in.rejected(),
           in.finished(), in.failed(), in.abandoned(), static_cast<std::uint8_t>(in.refused_by()), in.republished()},
          in.queue_exists(),
          {in.now_ms()},
          in.retrying(),
          duration{in.uncounted_ms()},
          read(r, in.setbacks()),
          read(r, in.groups()),
          in.republished_delayed(),
          read(r, in.parts())};
}

void write(proto::query& out, const queue::list_queues& in) {
  const auto& [tenant, after, prefix, limit, include_empty, skips_delivery_queues, include_tombstones,
               include_discards] = in;
  auto& encoded = *out.mutable_list_queues();
  encoded.set_tenant(tenant);
  encoded.set_after(after);
  encoded.set_prefix(prefix);
  encoded.set_limit(limit);
  encoded.set_include_empty(include_empty);
  encoded.set_skips_delivery_queues(skips_delivery_queues);
  encoded.set_include_tombstones(include_tombstones);
  encoded.set_include_discards(include_discards);
}

queue::list_queues read(reader& r, const proto::list_queues& in) {
  return {read_name(r, in.tenant()), read_name(r, in.after()),
          read_name(r, in.prefix()), read_count(r, in.limit(), limits::list_items_max),
          in.include_empty(),        in.skips_delivery_queues(),
          in.include_tombstones(),   in.include_discards()};
}

void write(proto::answer& out, const queue::queues_answer& in) {
  const auto& [items, more, now, wide] = in;
  auto& encoded = *out.mutable_queues();
  for (const auto& item : items) write(*encoded.add_items(), item);
  encoded.set_more(more);
  encoded.set_now_ms(now.ms);
  encoded.set_wide(wide);
}

queue::queues_answer read(reader& r, const proto::queues_answer& in) {
  queue::queues_answer out;
  out.wide = in.wide();
  bounded(r, in.items_size(), limits::list_items_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  out.more = in.more();
  out.now = {in.now_ms()};
  return out;
}

void write(proto::query& out, const queue::list_tenants& in) {
  const auto& [after, prefix, limit, include_empty, include_discards, failing_queues_max] = in;
  stays_local(failing_queues_max); // a scrape reads only the shards that its node leads
  auto& encoded = *out.mutable_list_tenants();
  encoded.set_after(after);
  encoded.set_prefix(prefix);
  encoded.set_limit(limit);
  encoded.set_include_empty(include_empty);
  encoded.set_include_discards(include_discards);
}

queue::list_tenants read(reader& r, const proto::list_tenants& in) {
  return {read_name(r, in.after()), read_name(r, in.prefix()), read_count(r, in.limit(), limits::list_items_max),
          in.include_empty(), in.include_discards()};
}

void write(proto::query& out, const queue::tenant_total& in) {
  const auto& [tenant] = in;
  out.mutable_tenant_total()->set_tenant(tenant);
}

queue::tenant_total read(reader& r, const proto::tenant_total& in) { return {read_name(r, in.tenant())}; }

void write(proto::answer& out, const queue::tenants_answer& in) {
  const auto& [items, more, wide, failing_queues, active_queues] = in;
  stays_local(failing_queues, active_queues);
  auto& encoded = *out.mutable_tenants();
  for (const auto& one : items) {
    const auto& [name, queues, messages, bytes, subscriptions, schedules] = one;
    auto& item = *encoded.add_items();
    item.set_name(name);
    item.set_queues(queues);
    item.set_messages(messages);
    item.set_bytes_stored(bytes);
    item.set_subscriptions(subscriptions);
    item.set_schedules(schedules);
  }
  encoded.set_more(more);
  encoded.set_wide(wide);
}

queue::tenants_answer read(reader& r, const proto::tenants_answer& in) {
  queue::tenants_answer out;
  out.wide = in.wide();
  bounded(r, in.items_size(), limits::list_items_max);
  for (const auto& item : in.items()) {
    if (item.name().size() > limits::name_bytes_max) r.ok = false;
    out.items.push_back(
        {item.name(), item.queues(), item.messages(), item.bytes_stored(), item.subscriptions(), item.schedules()});
  }
  out.more = in.more();
  return out;
}

} // namespace burrow::codec
