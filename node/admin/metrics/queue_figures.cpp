#include "node/admin/metrics/queue_figures.hpp"

#include "cluster/queue/types/query.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/admin/health/queue_health.hpp"

#include <algorithm>
#include <tuple>

namespace burrow {
namespace {

/// `alone` has only the time. A dead-letter queue or a delivery queue reports its own state, perhaps on another node.
void add_health_series(metric_page& page, const queue_figures& figures, const survey& alone) {
  const std::string_view account = figures.name.tenant, name = figures.name.queue, partition = figures.partition;
  const queue_health health = judge_queue(alone, figures.details);
  if (const health_state state = health.verdict(); !health.is_ok())
    page.add("burrow_queue_health", 1.0,
             {account, name, partition, health_name(state), health_name(severity_of(state))});
  if (figures.details.is_unattended) page.add("burrow_queue_unattended", 1.0, {account, name, partition});
  if (!health.has(health_state::stalled)) return;
  const std::string source = queue::source_of(figures.name).queue;
  const std::string subscription = figures.name.queue.substr(source.size() + 1);
  page.add("burrow_subscription_stalled", 1.0, {figures.name.tenant, source, subscription});
}

void add_queue_series(metric_page& page, const queue_figures& figures, instant now) {
  const std::string_view account = figures.name.tenant, name = figures.name.queue, partition = figures.partition;
  const auto& counts = figures.counts;
  page.add("burrow_queue_messages", counts.visible, {account, name, partition, "visible"});
  page.add("burrow_queue_messages", counts.delayed, {account, name, partition, "delayed"});
  page.add("burrow_queue_messages", counts.claimed, {account, name, partition, "claimed"});
  page.add("burrow_queue_bytes", counts.bytes, {account, name, partition});
  const auto& details = figures.details;
  if (!details.looked_into) return;
  const auto age_ms = details.oldest == no_instant ? 0 : now.ms - details.oldest.ms;
  page.add("burrow_queue_oldest_visible_age_seconds", std::max(0.0, static_cast<double>(age_ms) / 1000),
           {account, name, partition});
  page.add("burrow_queue_dead_letters", details.oldest_is_dead_letter ? counts.messages() : 0,
           {account, name, partition});
  page.add("burrow_queue_last_minute_messages", details.minute.inserted, {account, name, partition, "inserted"});
  page.add("burrow_queue_last_minute_messages", details.minute.claimed, {account, name, partition, "claimed"});
  page.add("burrow_queue_last_minute_messages", details.minute.deleted, {account, name, partition, "deleted"});
  // Most queues never have these, and each series costs memory in Prometheus.
  if (details.minute.retried + details.minute.rejected > 0) {
    page.add("burrow_queue_last_minute_messages", details.minute.retried, {account, name, partition, "retried"});
    page.add("burrow_queue_last_minute_messages", details.minute.rejected, {account, name, partition, "rejected"});
  }
  if (details.minute.finished + details.minute.failed > 0) {
    page.add("burrow_queue_last_minute_attempts", details.minute.finished, {account, name, partition, "finished"});
    page.add("burrow_queue_last_minute_attempts", details.minute.failed, {account, name, partition, "failed"});
  }
  if (details.rate_due > now)
    page.add("burrow_queue_rate_wait_seconds", static_cast<double>(details.rate_due.ms - now.ms) / 1000,
             {account, name, partition});
}

/// Younger messages get no series: nearly every queue would have one.
constexpr std::int64_t reported_ttl_per_mille = 500;
/// As in the rule BurrowMessagesDiscarded.
constexpr duration discard_alert_lasts = std::chrono::hours(1);

bool reports_ttl(const queue::expiry_forecast& next_expiry, instant now) {
  return !next_expiry.empty() && next_expiry.used_per_mille(now) >= reported_ttl_per_mille;
}

void add_discard_series(metric_page& page, const discard_figures& figures, instant now) {
  const std::string_view account = figures.name.tenant, name = figures.name.queue, partition = figures.partition;
  const std::string source = figures.is_delivery_queue ? queue::source_of(figures.name).queue : std::string();
  const std::string_view subscription = source.empty() ? std::string_view() : name.substr(source.size() + 1);
  for (std::size_t i = 0; i < queue::discard_reason_names.size(); ++i)
    if (const auto count = figures.counts.by_reason[i].count; count > 0)
      page.add("burrow_queue_discarded_messages_total", count,
               {account, name, partition, source, subscription, queue::discard_reason_names[i]});
  if (const auto& unexpected = figures.counts.unexpected; unexpected.count > 0)
    page.add("burrow_queue_unexpected_discard_age_seconds",
             std::max(0.0, static_cast<double>(now.ms - unexpected.last.ms) / 1000),
             {account, name, partition, source, subscription});
  if (const auto& health = figures.delivery; health.needs_attention(figures.backlog, now))
    page.add("burrow_subscription_failing_seconds", std::max(0.0, static_cast<double>(now.ms - health.since.ms) / 1000),
             {account, source, subscription, health.is_gone ? "gone" : "failing"});
  if (reports_ttl(figures.next_expiry, now))
    page.add("burrow_queue_oldest_ttl_used_ratio", static_cast<double>(figures.next_expiry.used_per_mille(now)) / 1000,
             {account, name, partition});
}

void add_topic_series(metric_page& page, const discard_figures& figures) {
  if (figures.topic == queue::topic_counts{}) return;
  const std::string_view account = figures.name.tenant, name = figures.name.queue;
  page.add("burrow_topic_published_messages_total", figures.topic.published, {account, name});
  page.add("burrow_topic_filtered_copies_total", figures.topic.filtered, {account, name});
  page.add("burrow_topic_dropped_copies_total", figures.topic.dropped, {account, name});
}

void add_account_series(metric_page& page, std::string_view account, const stored_counts& counts) {
  page.add("burrow_account_messages", counts.visible, {account, "visible"});
  page.add("burrow_account_messages", counts.delayed, {account, "delayed"});
  page.add("burrow_account_messages", counts.claimed, {account, "claimed"});
  page.add("burrow_account_bytes", counts.bytes, {account});
  page.add("burrow_account_queues", counts.queues, {account});
}

} // namespace

stored_counts& stored_counts::operator+=(const stored_counts& more) {
  visible += more.visible;
  delayed += more.delayed;
  claimed += more.claimed;
  bytes += more.bytes;
  queues += more.queues;
  partitions += more.partitions;
  return *this;
}

void select_queues(std::vector<queue_figures*>& queues, std::size_t most) {
  if (queues.size() <= most) return;
  // Equal depths are ordered by name, so the selection is the same in every scrape.
  std::ranges::sort(queues, [](const queue_figures* a, const queue_figures* b) {
    if (a->counts.messages() != b->counts.messages()) return a->counts.messages() > b->counts.messages();
    return std::tie(a->name, a->shard) < std::tie(b->name, b->shard);
  });
  std::map<std::string_view, std::size_t> seen;
  std::vector<std::tuple<bool, std::size_t, std::size_t>> order; // is empty, rank in its account, position
  for (const auto* const one : queues)
    order.emplace_back(one->counts.messages() == 0, seen[one->name.tenant]++, order.size());
  std::ranges::sort(order);
  std::vector<queue_figures*> selected;
  for (std::size_t i = 0; i < most; ++i) selected.push_back(queues[std::get<2>(order[i])]);
  queues = std::move(selected);
}

bool has_discard_series(const queue::queue_summary& summary, instant listed_until) {
  return !summary.discards.empty() || reports_ttl(summary.next_expiry, listed_until) ||
         summary.delivery.since != no_instant || (summary.topic && *summary.topic != queue::topic_counts{});
}

void select_discards(std::vector<discard_figures>& queues, std::size_t most, instant now) {
  if (queues.size() <= most) return;
  const auto is_quiet = [&](const discard_figures& one) {
    return one.counts.unexpected.last + discard_alert_lasts < now && !one.next_expiry.warns(now) &&
           !one.delivery.needs_attention(one.backlog, now);
  };
  std::ranges::sort(queues, {}, [&](const discard_figures& one) {
    return std::tuple<bool, std::int64_t, const queue_ref&, shard_id>{is_quiet(one), -one.counts.total().last.ms,
                                                                      one.name, one.shard};
  });
  std::map<std::string_view, std::size_t> seen;
  std::vector<std::tuple<bool, std::size_t, std::size_t>> order; // is quiet, rank in its account, position
  order.reserve(queues.size());
  for (const auto& one : queues) order.emplace_back(is_quiet(one), seen[one.name.tenant]++, order.size());
  std::ranges::sort(order);
  std::vector<discard_figures> selected;
  selected.reserve(most);
  for (std::size_t i = 0; i < most; ++i) selected.push_back(std::move(queues[std::get<2>(order[i])]));
  queues = std::move(selected);
}

void limit_accounts(queue_sample& sample, std::size_t most) {
  std::map<std::string, std::uint64_t> totals;
  for (const auto& [shard, figures] : sample)
    for (const auto& [account, counts] : figures.accounts) totals[account] += counts.messages();
  if (totals.size() <= most) return;
  std::vector<std::pair<std::string, std::uint64_t>> ranked(totals.begin(), totals.end());
  std::ranges::stable_sort(ranked, [](const auto& a, const auto& b) { return a.second > b.second; });
  std::set<std::string> kept;
  for (std::size_t i = 0; i < most; ++i) kept.insert(ranked[i].first);
  for (auto& [shard, figures] : sample) {
    std::map<std::string, stored_counts> limited;
    for (const auto& [account, counts] : figures.accounts)
      limited[kept.contains(account) ? account : std::string(other_accounts)] += counts;
    figures.accounts = std::move(limited);
  }
}

void add_queue_metrics(metric_page& page, const queue_sample& sample, const std::set<shard_id>& led, instant now) {
  std::map<std::string_view, stored_counts> accounts;
  std::uint64_t all_queues = 0, shown_queues = 0;
  survey alone;
  alone.at = now;
  for (const auto& [shard, figures] : sample) {
    if (!led.contains(shard)) continue;
    for (const auto& one : figures.queues) {
      add_queue_series(page, one, now);
      add_health_series(page, one, alone);
      shown_queues += one.counts.queues + one.counts.partitions;
    }
    for (const auto& one : figures.discards) add_discard_series(page, one, now);
    for (const auto& one : figures.discards) add_topic_series(page, one);
    for (const auto& [account, counts] : figures.accounts) {
      accounts[account] += counts;
      all_queues += counts.queues + counts.partitions;
    }
  }
  for (const auto& [account, counts] : accounts) add_account_series(page, account, counts);
  page.add("burrow_queues_omitted", all_queues - std::min(all_queues, shown_queues));
}

} // namespace burrow
