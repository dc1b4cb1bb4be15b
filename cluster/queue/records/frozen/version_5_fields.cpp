#include "cluster/queue/records/frozen/version_5_fields.hpp"

#include "cluster/queue/records/subscription_records.hpp"
#include "cluster/queue/records/times.hpp"

namespace burrow::queue {
namespace {

/// A layout, discards, a rate and a part in subscriptions are optional. The last starts with a role, which is never a
/// marker.
constexpr std::uint8_t layout_marker = 0x80, discards_marker = 0x81, rate_marker = 0x82, schedules_marker = 0x83,
                       retrying_marker = 0x84, topic_marker = 0x85, setbacks_marker = 0x86, group_timers_marker = 0x87;
constexpr std::uint8_t republished_marker = 0x8d;
/// Replaces discards_marker if the section has the count of `subscription_deleted`, from machine version 7.
constexpr std::uint8_t discards_7_marker = 0x8e;
constexpr std::uint8_t layout_ends = 1, layout_has_spreads = 2;

void write_partition(byte_writer& out, const queue_partition& x) {
  const layout& all = x.layout;
  out.u8(layout_marker);
  out.u8(x.index);
  out.u8(all.keyed);
  out.u8(static_cast<std::uint8_t>((all.ending ? layout_ends : 0) | (all.spreads != 0 ? layout_has_spreads : 0)));
  out.u8(static_cast<std::uint8_t>(all.shards.size()));
  for (const shard_id shard : all.shards) out.u16(shard.value);
  for (const std::uint64_t n :
       {all.revision, all.created, all.retention_revision, static_cast<std::uint64_t>(all.retention_fallback.count())})
    out.varint(n);
  if (all.spreads == 0) return;
  out.varint(all.spreads);
  out.varint(ms(x.former_keys_expire));
}

bool read_partition(byte_reader& in, queue_partition& x) {
  layout& all = x.layout;
  static_cast<void>(in.u8());
  x.index = in.u8();
  all.keyed = in.u8();
  const auto flags = in.u8();
  all.ending = (flags & layout_ends) != 0;
  all.shards.resize(in.u8());
  for (shard_id& shard : all.shards) shard = {in.u16()};
  for (auto* n : {&all.revision, &all.created, &all.retention_revision}) *n = in.varint();
  all.retention_fallback = duration{static_cast<std::int64_t>(in.varint())};
  if ((flags & layout_has_spreads) != 0) {
    all.spreads = in.varint();
    x.former_keys_expire = read_instant(in);
    if (all.spreads == 0) return false;
  }
  const std::size_t indexes = all.is_tombstone() ? std::size_t{limits::partitions_max} : all.shards.size();
  return flags <= (layout_ends | layout_has_spreads) && x.index < indexes && is_valid(all);
}

void write_tally(byte_writer& out, const discard_tally& tally) {
  out.varint(tally.count);
  if (tally.count > 0) out.varint(ms(tally.last));
}

void read_tally(byte_reader& in, discard_tally& tally) {
  tally.count = in.varint();
  if (tally.count > 0) tally.last = read_instant(in);
}

std::uint8_t marker_of(const discard_counts& counts) {
  return counts.of(discard_reason::subscription_deleted).count > 0 ? discards_7_marker : discards_marker;
}

std::size_t stored_reasons(std::uint8_t marker) { return marker == discards_marker ? 4 : 5; }

void write_discards(byte_writer& out, const queue_discards& x) {
  const std::uint8_t marker = marker_of(x.counts);
  out.u8(marker);
  for (std::size_t i = 0; i < stored_reasons(marker); ++i) write_tally(out, x.counts.by_reason.at(i));
  write_tally(out, x.counts.unexpected);
  for (const std::uint64_t n : {ms(x.last_consumed), ms(x.due), x.due_number}) out.varint(n);
}

bool read_discards(byte_reader& in, queue_discards& x) {
  const std::uint8_t marker = in.u8();
  for (std::size_t i = 0; i < stored_reasons(marker); ++i) read_tally(in, x.counts.by_reason.at(i));
  read_tally(in, x.counts.unexpected);
  x.last_consumed = read_instant(in);
  x.due = read_instant(in);
  x.due_number = in.varint();
  return x != queue_discards{} && marker == marker_of(x.counts);
}

void write_rate(byte_writer& out, const queue_rate& x) {
  out.u8(rate_marker);
  out.varint(x.debt);
  out.varint(ms(x.at));
}

bool read_rate(byte_reader& in, queue_rate& x) {
  static_cast<void>(in.u8());
  x.debt = in.varint();
  x.at = read_instant(in);
  return x.debt != 0;
}

void write_schedule_counts(byte_writer& out, const queue_schedules& counts) {
  out.u8(schedules_marker);
  for (const std::uint64_t n : {counts.count, counts.grouped, counts.bytes}) out.varint(n);
}

bool read_schedule_counts(byte_reader& in, queue_schedules& counts) {
  static_cast<void>(in.u8());
  for (auto* n : {&counts.count, &counts.grouped, &counts.bytes}) *n = in.varint();
  return counts.count > 0 && counts.grouped <= counts.count;
}

void write_marked_count(byte_writer& out, std::uint8_t marker, std::uint64_t count) {
  out.u8(marker);
  out.varint(count);
}

bool read_marked_count(byte_reader& in, std::uint64_t& count) {
  static_cast<void>(in.u8());
  count = in.varint();
  return count > 0;
}

void write_topic_counts(byte_writer& out, const topic_counts& counts) {
  out.u8(topic_marker);
  for (const std::uint64_t n : {counts.published, counts.filtered, counts.dropped}) out.varint(n);
}

bool read_topic_counts(byte_reader& in, topic_counts& counts) {
  static_cast<void>(in.u8());
  for (auto* n : {&counts.published, &counts.filtered, &counts.dropped}) *n = in.varint();
  return counts != topic_counts{};
}

constexpr std::uint8_t upkeep_marker = 0x88, ttl_raise_marker = 0x89;

void write_plain_upkeep(byte_writer& out, const delivery_upkeep& upkeep) {
  out.u8(upkeep_marker);
  for (const std::uint64_t n : {upkeep.retry_next.value, upkeep.retry_end.value, ms(upkeep.due)}) out.varint(n);
}

bool read_plain_upkeep(byte_reader& in, delivery_upkeep& upkeep) {
  static_cast<void>(in.u8());
  for (auto* n : {&upkeep.retry_next.value, &upkeep.retry_end.value}) *n = in.varint();
  upkeep.due = read_instant(in);
  return upkeep.due != no_instant;
}

void write_ttl_raise(byte_writer& out, const retention_change& change) {
  out.u8(ttl_raise_marker);
  out.varint(ms(change.began));
}

bool read_ttl_raise(byte_reader& in, retention_change& change) {
  static_cast<void>(in.u8());
  change.began = read_instant(in);
  return change.began != no_instant && change.is_running();
}

/// Takes the reader by value, to look ahead.
bool is_next(byte_reader in, std::uint8_t marker) { return in.ok() && in.left() > 0 && in.u8() == marker; }

bool read_retention_change(byte_reader& in, retention_change& x) {
  x.next = {in.varint()};
  const auto ttl = in.varint(), previous = in.varint();
  x.ttl_s = static_cast<std::uint32_t>(ttl);
  x.previous_s = static_cast<std::uint32_t>(previous);
  return ttl <= limits::ttl_s_max && previous <= limits::ttl_s_max;
}

/// Starts the section with what the queue counts towards its account, from machine version 6.
constexpr std::uint8_t accounting_marker = 0x90;

/// Writes nothing if the record has no such fields.
void write_accounting_fields(byte_writer& out, const queue_record& record) {
  if (!has_accounting_fields(record)) return;
  const queue_surcharge& surcharge = record.surcharge;
  out.u8(accounting_marker);
  for (const std::uint64_t n : {surcharge.messages, surcharge.moving, surcharge.settings, surcharge.subscription})
    out.varint(n);
  out.u8(record.retention.only_extends ? 2 : record.retention.spares_delays ? 1 : 0); // 2 implies 1
}

/// Reads the section if it comes next. False if it is malformed.
bool read_accounting_fields(byte_reader& in, queue_record& record) {
  if (!in.ok() || in.left() == 0 || byte_reader(in).u8() != accounting_marker) return true;
  queue_surcharge& surcharge = record.surcharge;
  static_cast<void>(in.u8());
  for (auto* n : {&surcharge.messages, &surcharge.moving, &surcharge.settings, &surcharge.subscription})
    *n = in.varint();
  const auto spares_delays = in.u8();
  record.retention.spares_delays = spares_delays >= 1;
  record.retention.only_extends = spares_delays == 2;
  return spares_delays <= (record.retention.is_running() ? 2 : 0) && has_accounting_fields(record);
}

void write_setbacks(byte_writer& out, const queue_setbacks& setbacks) {
  out.u8(setbacks_marker);
  setbacks.write(out);
}

bool read_setbacks(byte_reader& in, queue_setbacks& setbacks) {
  static_cast<void>(in.u8());
  return setbacks.read(in);
}

void write_group_timers(byte_writer& out, const queue_group_timers& timers) {
  out.u8(group_timers_marker);
  out.varint(ms(timers.takeable_since));
  for (const timer_index& index : timers.by_kind) {
    out.varint(index.count);
    if (index.count == 0) continue;
    for (const std::uint64_t n : {index.epoch, index.first.epoch, ms(index.first.deadline)}) out.varint(n);
  }
}

bool read_group_timers(byte_reader& in, queue_group_timers& timers) {
  static_cast<void>(in.u8());
  timers.takeable_since = read_instant(in);
  for (timer_index& index : timers.by_kind) {
    index.count = in.varint();
    if (index.count == 0) continue;
    index.epoch = in.varint();
    index.first = {in.varint(), read_instant(in)};
    if (!index.first.is_set() || index.first.epoch > index.epoch) return false;
  }
  return timers.is_stored();
}

constexpr std::uint8_t queue_endings_marker = 0x8a;

void write_queue_endings(byte_writer& out, const queue_endings& endings) {
  out.u8(queue_endings_marker);
  for (const std::uint64_t n :
       {endings.number.value, endings.count, endings.bytes, ms(endings.horizon), ms(endings.due)})
    out.varint(n);
}

bool read_queue_endings(byte_reader& in, queue_endings& endings) {
  static_cast<void>(in.u8());
  for (auto* n : {&endings.number.value, &endings.count, &endings.bytes}) *n = in.varint();
  for (instant* time : {&endings.horizon, &endings.due}) *time = read_instant(in);
  return endings.horizon != no_instant;
}

constexpr std::uint8_t retry_scope_marker = 0x8b, next_retry_scope_marker = 0x8c;

void write_retry_scope(byte_writer& out, std::uint8_t marker, const retry_scope& scope) {
  out.u8(marker);
  out.u8(scope.only_groups ? 1 : 0);
  out.u8(static_cast<std::uint8_t>(scope.groups.size()));
  for (const auto& group : scope.groups) out.sized(group);
}

bool read_retry_scope(byte_reader& in, retry_scope& scope) {
  static_cast<void>(in.u8());
  const std::uint8_t only_groups = in.u8();
  scope.only_groups = only_groups == 1;
  scope.groups.resize(in.u8());
  for (auto& group : scope.groups) group = in.sized();
  return only_groups <= (scope.groups.empty() ? 0 : 1) && scope.groups.size() <= retry_scope::groups_max;
}

/// The scope of the running pass is stored only if it has groups.
bool read_retry_scopes(byte_reader& in, delivery_upkeep& upkeep) {
  if (is_next(in, retry_scope_marker) && (!read_retry_scope(in, upkeep.scope) || upkeep.scope.groups.empty()))
    return false;
  return !is_next(in, next_retry_scope_marker) || read_retry_scope(in, upkeep.next_scope.emplace());
}

} // namespace

void write_version_5_fields(byte_writer& out, const queue_record& x) {
  for (const std::uint64_t n : {x.incarnation.created, x.incarnation.purged.value, x.retention.end.value})
    out.varint(n);
  if (x.retention.is_running()) {
    out.varint(x.retention.next.value);
    out.varint(x.retention.ttl_s);
    out.varint(x.retention.previous_s);
  }
  write_accounting_fields(out, x);
  if (x.partition.has_layout()) write_partition(out, x.partition);
  if (x.discards != queue_discards{}) write_discards(out, x.discards);
  if (x.rate.debt != 0) write_rate(out, x.rate);
  if (x.schedules.count > 0) write_schedule_counts(out, x.schedules);
  if (x.retrying > 0) write_marked_count(out, retrying_marker, x.retrying);
  if (x.republished > 0) write_marked_count(out, republished_marker, x.republished);
  if (x.incarnation.topic != topic_counts{}) write_topic_counts(out, x.incarnation.topic);
  if (has_plain_upkeep(x)) write_plain_upkeep(out, x.fanout.upkeep);
  if (x.retention.began != no_instant) write_ttl_raise(out, x.retention);
  if (!x.setbacks.empty()) write_setbacks(out, x.setbacks);
  if (x.group_timers.is_stored()) write_group_timers(out, x.group_timers);
  if (x.endings.horizon != no_instant) write_queue_endings(out, x.endings);
  if (!x.fanout.upkeep.scope.groups.empty()) write_retry_scope(out, retry_scope_marker, x.fanout.upkeep.scope);
  if (x.fanout.upkeep.next_scope) write_retry_scope(out, next_retry_scope_marker, *x.fanout.upkeep.next_scope);
  if (x.fanout.is_used()) write_fanout(out, x.fanout);
}

bool read_version_5_fields(byte_reader& in, queue_record& x) {
  for (auto* n : {&x.incarnation.created, &x.incarnation.purged.value, &x.retention.end.value}) *n = in.varint();
  if (x.retention.is_running() && !read_retention_change(in, x.retention)) return false;
  if (!read_accounting_fields(in, x)) return false;
  if (in.left() == 0) return true; // as in most queues
  if (is_next(in, layout_marker) && !read_partition(in, x.partition)) return false;
  if ((is_next(in, discards_marker) || is_next(in, discards_7_marker)) && !read_discards(in, x.discards)) return false;
  if (is_next(in, rate_marker) && !read_rate(in, x.rate)) return false;
  if (is_next(in, schedules_marker) && !read_schedule_counts(in, x.schedules)) return false;
  if (is_next(in, retrying_marker) && !read_marked_count(in, x.retrying)) return false;
  if (is_next(in, republished_marker) && !read_marked_count(in, x.republished)) return false;
  if (is_next(in, topic_marker) && !read_topic_counts(in, x.incarnation.topic)) return false;
  if (is_next(in, upkeep_marker) && !read_plain_upkeep(in, x.fanout.upkeep)) return false;
  if (is_next(in, ttl_raise_marker) && !read_ttl_raise(in, x.retention)) return false;
  if (is_next(in, setbacks_marker) && !read_setbacks(in, x.setbacks)) return false;
  if (is_next(in, group_timers_marker) && !read_group_timers(in, x.group_timers)) return false;
  if (is_next(in, queue_endings_marker) && !read_queue_endings(in, x.endings)) return false;
  if (!read_retry_scopes(in, x.fanout.upkeep)) return false;
  return !in.ok() || in.left() == 0 || read_fanout(in, x.fanout);
}

} // namespace burrow::queue
