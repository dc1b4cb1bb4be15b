#include "node/admin/metrics/queue_metrics.hpp"

#include "node/admin/health/queue_health.hpp"
#include "node/admin/survey/queue_selection.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// No account can have this name.
constexpr const char* other_accounts = "~other";

/// An empty label is left out of the page.
struct queue_labels {
  explicit queue_labels(const surveyed_queue& record)
      : account(record.account)
      , name(record.name())
      , partition(record.is_partitioned() ? std::to_string(record.summary().partition) : "")
      , source(record.summary().is_delivery_queue ? queue::source_of(record.ref()).queue : "")
      , subscription(source.empty() ? "" : name.substr(source.size() + 1)) {}

  std::string_view account, name;
  std::string partition, source;
  std::string_view subscription;
};

double seconds_from(instant start, instant end) { return std::max(0.0, static_cast<double>(end.ms - start.ms) / 1000); }

void add_queue_series(metric_page& page, const surveyed_queue& record, instant now) {
  const auto [account, name, partition, source, subscription] = queue_labels(record);
  const auto& summary = record.summary();
  page.add("burrow_queue_messages", summary.visible, {account, name, partition, "visible"});
  page.add("burrow_queue_messages", summary.delayed, {account, name, partition, "delayed"});
  page.add("burrow_queue_messages", summary.claimed, {account, name, partition, "claimed"});
  page.add("burrow_queue_bytes", summary.bytes, {account, name, partition});
  if (!record.has_details) return;
  const auto& minute = record.stats.last_minute;
  page.add("burrow_queue_oldest_visible_age_seconds", std::chrono::duration<double>(record.waited(now)).count(),
           {account, name, partition});
  page.add("burrow_queue_runnable_messages", record.runnable(), {account, name, partition});
  page.add("burrow_queue_dead_letters", record.oldest_is_dead_letter ? record.messages() : 0,
           {account, name, partition});
  page.add("burrow_queue_last_minute_messages", minute.inserted, {account, name, partition, "inserted"});
  page.add("burrow_queue_last_minute_messages", minute.claimed, {account, name, partition, "claimed"});
  page.add("burrow_queue_last_minute_messages", minute.deleted, {account, name, partition, "deleted"});
  // Most queues never have these, and each series costs memory in Prometheus.
  if (minute.retried + minute.rejected > 0) {
    page.add("burrow_queue_last_minute_messages", minute.retried, {account, name, partition, "retried"});
    page.add("burrow_queue_last_minute_messages", minute.rejected, {account, name, partition, "rejected"});
  }
  if (minute.finished + minute.failed > 0) {
    page.add("burrow_queue_last_minute_attempts", minute.finished, {account, name, partition, "finished"});
    page.add("burrow_queue_last_minute_attempts", minute.failed, {account, name, partition, "failed"});
  }
  if (const auto& endings = summary.endings; endings.kept_since != no_instant) {
    page.add("burrow_queue_finished_jobs", endings.count, {account, name, partition});
    page.add("burrow_queue_finished_bytes", endings.bytes, {account, name, partition});
    page.add("burrow_queue_finished_span_seconds", seconds_from(endings.kept_since, now), {account, name, partition});
  }
  const auto& parts = record.stats.parts;
  if (parts.waiting > 0) page.add("burrow_queue_waiting_parents", parts.waiting, {account, name, partition});
  if (parts.tallies > 0) {
    page.add("burrow_queue_tallies", parts.tallies, {account, name, partition});
    page.add("burrow_queue_tally_bytes", parts.tally_bytes, {account, name, partition});
  }
  if (summary.rate_due > now)
    page.add("burrow_queue_rate_wait_seconds", seconds_from(now, summary.rate_due), {account, name, partition});
  if (const auto& groups = record.stats.groups; groups.backlog_since) {
    page.add("burrow_queue_waiting_groups", groups.held.count, {account, name, partition, "held"});
    page.add("burrow_queue_waiting_groups", groups.limited.count, {account, name, partition, "limited"});
    page.add("burrow_queue_worker_wait_seconds", std::chrono::duration<double>(record.waited_for_workers(now)).count(),
             {account, name, partition});
  }
}

/// `alone` has only the time. A dead-letter queue or a delivery queue reports its own state, perhaps on another node.
void add_health_series(metric_page& page, const surveyed_queue& record, const survey& alone) {
  const auto [account, name, partition, source, subscription] = queue_labels(record);
  const queue_health health = judge_queue(alone, record);
  if (const health_state state = health.verdict(); !health.is_ok())
    page.add("burrow_queue_health", 1.0,
             {account, name, partition, health_name(state), health_name(severity_of(state))});
  // A worse verdict must not hide these from their alerts.
  if (health.has(health_state::stuck)) page.add("burrow_queue_stuck", 1.0, {account, name, partition});
  if (health.has(health_state::results_evicted))
    page.add("burrow_queue_results_evicted", 1.0, {account, name, partition});
  if (health.has(health_state::parts_stalled)) page.add("burrow_queue_parts_stalled", 1.0, {account, name, partition});
  if (record.settings.is_unattended) page.add("burrow_queue_unattended", 1.0, {account, name, partition});
  if (const auto wait = record.settings.expected_wait)
    page.add("burrow_queue_expected_wait_seconds", std::chrono::duration<double>(*wait).count(),
             {account, name, partition});
  if (health.has(health_state::stalled)) page.add("burrow_subscription_stalled", 1.0, {account, source, subscription});
}

void add_discard_series(metric_page& page, const surveyed_queue& record, instant now) {
  const auto [account, name, partition, source, subscription] = queue_labels(record);
  const auto& summary = record.summary();
  for (std::size_t i = 0; i < queue::discard_reason_names.size(); ++i)
    if (const auto count = summary.discards.by_reason[i].count; count > 0)
      page.add("burrow_queue_discarded_messages_total", count,
               {account, name, partition, source, subscription, queue::discard_reason_names[i]});
  if (const auto& unexpected = summary.discards.unexpected; unexpected.count > 0)
    page.add("burrow_queue_unexpected_discard_age_seconds", seconds_from(unexpected.last, now),
             {account, name, partition, source, subscription});
  if (const auto& health = summary.delivery; health.needs_attention(record.messages(), now))
    page.add("burrow_subscription_failing_seconds", seconds_from(health.since, now),
             {account, source, subscription, health.is_gone ? "gone" : "failing"});
  if (reports_ttl(summary.next_expiry, now))
    page.add("burrow_queue_oldest_ttl_used_ratio", static_cast<double>(summary.next_expiry.used_per_mille(now)) / 1000,
             {account, name, partition});
}

void add_topic_series(metric_page& page, const surveyed_queue& record) {
  const auto counts = record.summary().topic.value_or(queue::topic_counts{});
  if (counts == queue::topic_counts{}) return;
  page.add("burrow_topic_published_messages_total", counts.published, {record.account, record.name()});
  page.add("burrow_topic_filtered_copies_total", counts.filtered, {record.account, record.name()});
  page.add("burrow_topic_dropped_copies_total", counts.dropped, {record.account, record.name()});
}

void add_account_series(metric_page& page, std::string_view account, const account_total& total) {
  page.add("burrow_account_messages", total.visible, {account, "visible"});
  page.add("burrow_account_messages", total.delayed, {account, "delayed"});
  page.add("burrow_account_messages", total.claimed, {account, "claimed"});
  page.add("burrow_account_bytes", total.bytes, {account});
  page.add("burrow_account_queues", total.queues, {account});
}

account_totals limit_accounts(account_totals all, std::size_t limit) {
  std::map<std::string_view, std::uint64_t> messages;
  for (const auto& [shard, accounts] : all)
    for (const auto& [account, total] : accounts) messages[account] += total.messages();
  if (messages.size() <= limit) return all;
  std::vector<std::pair<std::string_view, std::uint64_t>> ranked(messages.begin(), messages.end());
  std::ranges::stable_sort(ranked, [](const auto& a, const auto& b) { return a.second > b.second; });
  std::set<std::string_view> named;
  for (std::size_t i = 0; i < limit; ++i) named.insert(ranked[i].first);
  account_totals limited;
  for (const auto& [shard, accounts] : all)
    for (const auto& [account, total] : accounts)
      limited[shard][named.contains(account) ? account : other_accounts] += total;
  return limited;
}

/// A share instead of the usage and the limit, so that the nodes' series add up.
void add_quota_series(metric_page& page, const account_quota_sample& sample, const std::set<shard_id>& led) {
  account_holdings total;
  for (const auto& [shard, held] : sample.held)
    if (led.contains(shard)) total += held;
  const quota_use use = use_of_quota(total, sample.quota);
  if (use.stored_bytes > 0)
    page.add("burrow_account_quota_used_ratio", use.stored_bytes, {sample.account, "stored_bytes"});
  if (use.queues > 0) page.add("burrow_account_quota_used_ratio", use.queues, {sample.account, "queues"});
}

} // namespace

std::vector<account_quota_sample> sample_quotas(const shard_holdings& holdings, const quota_lookup& quota_of_account,
                                                std::size_t accounts_max) {
  std::map<tenant_id, std::map<shard_id, account_holdings>> by_account;
  for (const auto& [shard, accounts] : holdings)
    for (const auto& [account, held] : accounts) by_account[account][shard] = held;
  std::multimap<double, account_quota_sample, std::greater<>> fullest;
  for (auto& [account, by_shard] : by_account) {
    account_holdings total;
    for (const auto& [shard, held] : by_shard) total += held;
    const account_quota quota = quota_of_account(account);
    fullest.emplace(use_of_quota(total, quota).highest(), account_quota_sample{account, quota, std::move(by_shard)});
    if (fullest.size() > accounts_max) fullest.erase(std::prev(fullest.end()));
  }
  std::vector<account_quota_sample> samples;
  samples.reserve(fullest.size());
  for (auto& [use, sample] : fullest) samples.push_back(std::move(sample));
  return samples;
}

queue_sample::queue_sample(const survey& listed, account_totals totals, std::size_t queues_max,
                           std::size_t accounts_max)
    : parts(listed.parts)
    , accounts(limit_accounts(std::move(totals), accounts_max)) {
  for (const auto& record : *parts) {
    if (record.is_sampled) sampled.push_back(&record);
    discarding.push_back(&record);
  }
  choose_discarding(discarding, queues_max, listed.at);
}

void add_queue_metrics(metric_page& page, const queue_sample& sample, const std::set<shard_id>& led, instant now) {
  const survey alone{.at = now};
  std::uint64_t filled = 0, shown = 0;
  for (const auto* const record : sample.sampled) {
    if (!led.contains(record->shard)) continue;
    add_queue_series(page, *record, now);
    add_health_series(page, *record, alone);
    shown += record->messages() > 0 ? 1 : 0;
  }
  for (const auto* const record : sample.discarding) {
    if (!led.contains(record->shard)) continue;
    add_discard_series(page, *record, now);
    add_topic_series(page, *record);
  }
  std::map<std::string_view, account_total> totals;
  for (const auto& [shard, accounts] : sample.accounts) {
    if (!led.contains(shard)) continue;
    for (const auto& [account, total] : accounts) totals[account] += total;
  }
  for (const auto& [account, total] : totals) {
    add_account_series(page, account, total);
    filled += total.records;
  }
  for (const auto& account : sample.quotas) add_quota_series(page, account, led);
  page.add("burrow_queues_omitted", filled - std::min(filled, shown));
}

} // namespace burrow
