// The statistics of a queue, and the lists of queues and tenants.
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write(proto::discard_tally& out, const queue::discard_tally& in) {
  out.set_count(in.count);
  out.set_last_ms(in.last.ms);
}

queue::discard_tally read(const proto::discard_tally& in) { return {in.count(), {in.last_ms()}}; }

void write_discards(proto::queue_summary& out, const queue::queue_summary& in) {
  out.set_oldest_ttl_start_ms(in.next_expiry.ttl_start.ms);
  out.set_oldest_expires_ms(in.next_expiry.expires.ms);
  if (in.discards.empty()) return;
  for (const auto& tally : in.discards.by_reason) write(*out.add_discards(), tally);
  write(*out.mutable_unexpected_discards(), in.discards.unexpected);
}

void read_discards(const proto::queue_summary& in, queue::queue_summary& out) {
  out.next_expiry = {{in.oldest_ttl_start_ms()}, {in.oldest_expires_ms()}};
  auto& by_reason = out.discards.by_reason;
  // A later release may know more reasons.
  const int known = std::min(in.discards_size(), static_cast<int>(by_reason.size()));
  for (int i = 0; i < known; ++i) by_reason.at(static_cast<std::size_t>(i)) = read(in.discards(i));
  out.discards.unexpected = read(in.unexpected_discards());
}

void write(proto::queue_summary& out, const queue::queue_summary& in) {
  out.set_name(in.name);
  out.set_visible(in.visible);
  out.set_delayed(in.delayed);
  out.set_claimed(in.claimed);
  out.set_moving(in.moving);
  out.set_bytes_stored(in.bytes);
  out.set_oldest_created_ms(in.oldest_created.ms);
  out.set_oldest_visible_since_ms(in.oldest_visible_since.ms);
  out.set_has_settings(in.has_settings);
  out.set_blocked(in.blocked);
  out.set_is_delivery_queue(in.is_delivery_queue);
  out.set_subscriptions(in.subscriptions);
  out.set_schedules(in.schedules);
  out.set_rate_due_ms(in.rate_due.ms);
  if (in.delivery != queue::delivery_health{}) codec::write(*out.mutable_delivery(), in.delivery);
  write_discards(out, in);
  if (in.topic) {
    auto& counts = *out.mutable_topic();
    counts.set_published(in.topic->published);
    counts.set_filtered(in.topic->filtered);
    counts.set_dropped(in.topic->dropped);
  }
  if (in.layout_revision == 0) return;
  out.set_layout_revision(in.layout_revision);
  out.set_partition(in.partition);
  out.set_partitions(in.partitions);
  out.set_keyed(in.keyed);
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
  out.schedules = in.schedules();
  if (in.has_delivery()) out.delivery = codec::read(r, in.delivery());
  read_discards(in, out);
  if (in.has_topic())
    out.topic = queue::topic_counts{in.topic().published(), in.topic().filtered(), in.topic().dropped()};
  if (in.layout_revision() == 0) return out;
  out.layout_revision = in.layout_revision();
  out.partition = r.narrow<std::uint8_t>(in.partition());
  out.partitions = r.narrow<std::uint8_t>(in.partitions());
  out.keyed = r.narrow<std::uint8_t>(in.keyed());
  if (out.keyed == 0 || out.keyed > out.partitions || out.partitions > limits::partitions_max) r.ok = false;
  return out;
}

} // namespace

void write(proto::query& out, const queue::queue_stats&) { out.mutable_queue_stats(); }

void write(proto::answer& out, const queue::stats_answer& in) {
  auto& m = *out.mutable_stats();
  write(*m.mutable_summary(), in.summary);
  m.set_inserted(in.last_minute.inserted);
  m.set_claimed(in.last_minute.claimed);
  m.set_deleted(in.last_minute.deleted);
  m.set_expired(in.last_minute.expired);
  m.set_dead(in.last_minute.dead);
  m.set_retried(in.last_minute.retried);
  m.set_rejected(in.last_minute.rejected);
  m.set_finished(in.last_minute.finished);
  m.set_failed(in.last_minute.failed);
  m.set_retrying(in.retrying);
  m.set_uncounted_ms(static_cast<std::uint32_t>(in.uncounted.count()));
  m.set_queue_exists(in.queue_exists);
  m.set_now_ms(in.now.ms);
}

queue::stats_answer read(reader& r, const proto::stats_answer& in) {
  // A leader of 0.4.0 does not count attempts. Its nearest counts lack only the claims that ended without an outcome.
  const std::uint64_t finished = in.has_finished() ? in.finished() : in.deleted();
  const std::uint64_t failed = in.has_failed() ? in.failed() : in.retried() + in.rejected();
  return {read(r, in.summary()),
          {in.inserted(), in.claimed(), in.deleted(), in.expired(), in.dead(), in.retried(), in.rejected(), finished,
           failed},
          in.queue_exists(),
          {in.now_ms()},
          in.retrying(),
          duration{in.uncounted_ms()}};
}

void write(proto::query& out, const queue::list_queues& in) {
  auto& q = *out.mutable_list_queues();
  q.set_tenant(in.tenant);
  q.set_after(in.after);
  q.set_prefix(in.prefix);
  q.set_limit(in.limit);
  q.set_include_empty(in.include_empty);
  q.set_skips_delivery_queues(in.skips_delivery_queues);
  q.set_include_tombstones(in.include_tombstones);
  q.set_include_discards(in.include_discards);
}

queue::list_queues read(reader& r, const proto::list_queues& in) {
  return {name(r, in.tenant()),    name(r, in.after()),
          name(r, in.prefix()),    count(r, in.limit(), limits::list_items_max),
          in.include_empty(),      in.skips_delivery_queues(),
          in.include_tombstones(), in.include_discards()};
}

void write(proto::answer& out, const queue::queues_answer& in) {
  auto& m = *out.mutable_queues();
  for (const auto& item : in.items) write(*m.add_items(), item);
  m.set_more(in.more);
  m.set_now_ms(in.now.ms);
  m.set_wide(in.wide);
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
  auto& q = *out.mutable_list_tenants();
  q.set_after(in.after);
  q.set_prefix(in.prefix);
  q.set_limit(in.limit);
  q.set_include_empty(in.include_empty);
  q.set_include_discards(in.include_discards);
}

void write(proto::query& out, const queue::tenant_total& in) { out.mutable_tenant_total()->set_tenant(in.tenant); }

void write(proto::answer& out, const queue::tenants_answer& in) {
  auto& m = *out.mutable_tenants();
  for (const auto& one : in.items) {
    auto& item = *m.add_items();
    item.set_name(one.name);
    item.set_queues(one.queues);
    item.set_messages(one.messages);
    item.set_bytes_stored(one.bytes);
    item.set_subscriptions(one.subscriptions);
    item.set_schedules(one.schedules);
  }
  m.set_more(in.more);
  m.set_wide(in.wide);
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
