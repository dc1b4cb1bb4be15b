// ~stats (native.md sections 11.5 and 12).
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/message_json.hpp"

#include <algorithm>

namespace burrow::native {
namespace {

void write_stat_counts(json_writer& json, const queue::queue_summary& summary) {
  json.member("visible", summary.visible);
  json.member("delayed", summary.delayed);
  json.member("claimed", summary.claimed);
  json.member("blocked", summary.blocked);
  json.member("moving", summary.moving);
  json.member("bytes", summary.bytes);
}

void write_stat_ages(json_writer& json, const queue::queue_summary& summary, instant now) {
  json.member("oldest_age", age_s(summary.oldest_created, now));
  json.member("oldest_visible_age", age_s(summary.oldest_visible_since, now));
}

void write_stat_rates(json_writer& json, const queue::activity& last_minute) {
  const auto rate = [&json](json_name name, std::uint64_t count) {
    json.key(name).decimal(static_cast<double>(count) / 60);
  };
  json.begin_object("per_second");
  rate("insert", last_minute.inserted);
  rate("claim", last_minute.claimed);
  rate("delete", last_minute.deleted);
  rate("expire", last_minute.expired);
  rate("retry", last_minute.retried);
  rate("reject", last_minute.rejected);
  rate("dead", last_minute.dead);
  rate("finish", last_minute.finished);
  rate("fail", last_minute.failed);
  json.end_object();
}

void write_stat_discards(json_writer& json, const queue::queue_summary& summary, instant now) {
  json.begin_object("discarded");
  for (std::size_t i = 0; i < queue::discard_reason_names.size(); ++i)
    json.member(queue::discard_reason_names[i], summary.discards.by_reason[i].count);
  json.end_object();
  json.member("last_discard_age", null_unless(!summary.discards.empty(), age_s(summary.discards.total().last, now)));
  json.key("oldest_ttl_used");
  if (summary.next_expiry.empty())
    json.null();
  else
    json.decimal(static_cast<double>(summary.next_expiry.used_per_mille(now)) / 1000);
  json.member("oldest_ttl", null_unless(!summary.next_expiry.empty(), seconds_left(summary.next_expiry.expires, now)));
}

void write_group_hold(json_writer& json, const queue::group_hold& hold) {
  json.begin_object().member("group", hold.group).member("until", hold.until).end_object();
}

void write_waiting_groups(json_writer& json, json_name name, const queue::waiting_groups& groups,
                          const std::vector<queue::group_hold>& first = {},
                          const std::optional<queue::group_hold>& last = {}) {
  if (groups.count == 0) return;
  json.begin_object(name);
  json.member("count", groups.count);
  json.member("first_until", groups.first_until);
  if (!first.empty()) {
    json.begin_array("first");
    for (const auto& hold : first) write_group_hold(json, hold);
    json.end_array();
  }
  if (last) write_group_hold(json.key("last"), *last);
  json.end_object();
}

void write_ending_totals(json_writer& json, const queue::ending_totals& endings) {
  if (endings.kept_since == no_instant) return;
  json.begin_object("finished");
  json.member("count", endings.count);
  json.member("bytes", endings.bytes);
  json.member("kept_since", endings.kept_since);
  json.end_object();
}

void write_part_stats(json_writer& json, const queue::parts_summary& parts) {
  if (parts == queue::parts_summary{}) return;
  json.begin_object("parts");
  json.member("waiting", parts.waiting);
  json.member("tallies", parts.tallies);
  json.member("bytes", parts.tally_bytes);
  json.end_object();
}

void write_topic_stats(json_writer& json, const queue::topic_counts& counts) {
  json.begin_object("topic");
  json.member("published", counts.published);
  json.member("filtered", counts.filtered);
  json.member("dropped", counts.dropped);
  json.end_object();
}

void write_partition_stats(json_writer& json, const operation_result& outcome, instant now,
                           const std::string& own_zone) {
  json.member("keyed_partitions", outcome.keyed_partitions);
  json.begin_array("by_partition");
  for (const auto& partition : outcome.partitions) {
    json.begin_object();
    json.member("shard", partition.shard.value);
    json.member("leader_zone", partition.zone.empty() ? own_zone : partition.zone);
    write_stat_counts(json, partition.summary);
    write_stat_ages(json, partition.summary, now);
    json.end_object();
  }
  json.end_array();
}

std::string stats_json(const queue::stats_answer& stats, const operation_result& outcome, const std::string& own_zone) {
  json_writer json;
  json.begin_object();
  write_stat_counts(json, stats.summary);
  json.member("waiters", outcome.waiters);
  if (outcome.is_polled && !stats.queue_exists && !stats.summary.has_settings) json.member("polled", true);
  write_stat_ages(json, stats.summary, stats.now);
  write_stat_rates(json, stats.last_minute);
  if (stats.summary.rate_due > stats.now) json.member("rate_due", stats.summary.rate_due);
  write_waiting_groups(json, "held_groups", stats.groups.held, stats.groups.first_holds, stats.groups.last_hold);
  write_waiting_groups(json, "limited_groups", stats.groups.limited);
  write_stat_discards(json, stats.summary, stats.now);
  write_ending_totals(json, stats.summary.endings);
  write_part_stats(json, stats.parts);
  if (stats.summary.topic) write_topic_stats(json, *stats.summary.topic);
  json.member("leader_zone", outcome.zone.empty() ? own_zone : outcome.zone);
  json.member("partitions", std::max<std::size_t>(outcome.partitions.size(), 1));
  if (outcome.partitions.size() > 1) write_partition_stats(json, outcome, stats.now, own_zone);
  return json.end_object().take();
}

} // namespace

step show_stats(request& r) {
  const auto respond = [&r](const queue::stats_answer& stats, const operation_result& outcome) {
    return json_response(200, stats_json(stats, outcome, r.with.options.zone));
  };
  return perform<queue::stats_answer>(r.queue, queue::queue_stats{}, respond);
}

} // namespace burrow::native
