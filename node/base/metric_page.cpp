#include "node/base/metric_page.hpp"

#include "cluster/base/assert.hpp"

#include <prometheus/text_serializer.h>

#include <algorithm>

namespace burrow {
namespace {

// clang-format off
constexpr scraped_metric scraped_metric_rows[] = {
    // Only a shard's leader reports its queues and accounts, so a sum over all nodes counts each message once.
    {"burrow_queue_messages", "account, queue, partition, state",
     "Messages in a queue that this node leads: visible, delayed or claimed. Only the series of a partitioned queue "
     "have the label partition."},
    {"burrow_queue_bytes", "account, queue, partition", "Size of the messages in a queue."},
    {"burrow_queue_oldest_visible_age_seconds", "account, queue, partition",
     "Longest time that a message has been visible; delays and claims do not count. 0 if none is visible."},
    {"burrow_queue_runnable_messages", "account, queue, partition",
     "Upper bound on the jobs that can run at once: the claimed ones, and the visible ones that groups, max_claimed "
     "and a pause let workers take."},
    {"burrow_queue_dead_letters", "account, queue, partition",
     "Messages in a dead-letter queue, which is a queue whose oldest message is a dead letter; 0 for other queues."},
    {"burrow_queue_last_minute_messages", "account, queue, partition, event",
     "Messages inserted, claimed and deleted in the last 60 seconds, and retried and rejected if there were any. The "
     "count restarts when the leader changes."},
    {"burrow_queue_last_minute_attempts", "account, queue, partition, outcome",
     "Attempts that finished and that failed in the last 60 seconds, if there were any. An expired claim has failed."},
    {"burrow_queue_health", "account, queue, partition, state, severity",
     "1 for the verdict on a queue whose severity is bad, warn or unknown. Healthy queues, and those beyond "
     "metrics.queues, have no series."},
    {"burrow_queue_stuck", "account, queue, partition",
     "1 for a queue in the state stuck, even if its verdict is worse."},
    {"burrow_queue_results_evicted", "account, queue, partition",
     "1 for a queue in the state results_evicted, even if its verdict is worse."},
    {"burrow_queue_parts_stalled", "account, queue, partition",
     "1 for a queue in the state parts_stalled, even if its verdict is worse."},
    {"burrow_queue_unattended", "account, queue, partition",
     "1 for a queue with the label workers=none and no expected_wait."},
    {"burrow_queue_expected_wait_seconds", "account, queue, partition", "The setting expected_wait, if it is set."},
    {"burrow_queue_finished_jobs", "account, queue, partition", "Kept endings of jobs. Only with keep_finished."},
    {"burrow_queue_finished_bytes", "account, queue, partition", "Size of the kept endings."},
    {"burrow_queue_finished_span_seconds", "account, queue, partition", "How far back the kept endings reach."},
    {"burrow_queue_waiting_parents", "account, queue, partition",
     "Jobs that wait for their parts, if there are any. They count as delayed too."},
    {"burrow_queue_tallies", "account, queue, partition",
     "Tallies that a queue keeps, one for each parent that has sent parts to it. Only while it has any, and has "
     "messages or was recently used."},
    {"burrow_queue_tally_bytes", "account, queue, partition", "Size of these tallies, with the results of the parts."},
    {"burrow_queue_rate_wait_seconds", "account, queue, partition",
     "Time until the rate of a queue allows the next take. Only while the rate is used up."},
    {"burrow_queue_waiting_groups", "account, queue, partition, reason",
     "Groups that are held by a release, or limited by group_rate. Only for queues with such a setting."},
    {"burrow_queue_worker_wait_seconds", "account, queue, partition",
     "For a queue that limits its groups: the age of the oldest visible message, counted from when workers last "
     "took all that they could."},
    {"burrow_queue_discarded_messages_total", "account, queue, partition, source, subscription, reason",
     "Messages that a queue has discarded: expired, dropped, given_up, subscription_expired or subscription_deleted. "
     "The series starts with the first one, and remains while the queue is empty. "
     "Only a delivery queue has source and subscription."},
    {"burrow_queue_unexpected_discard_age_seconds", "account, queue, partition, source, subscription",
     "Time since a queue last discarded a message. Discards do not count while the queue has overflow = drop_oldest "
     "or only feeds subscriptions."},
    {"burrow_queue_oldest_ttl_used_ratio", "account, queue, partition",
     "Share of its ttl that the oldest message of a queue has used. Only if it is at least 0.5, and the expiry would "
     "be an unexpected discard."},
    {"burrow_subscription_failing_seconds", "account, source, subscription, state",
     "Time since the first failure of a subscription that has failed at least three times in a row (failing), or that "
     "a 410 has paused (gone). Other subscriptions have no series."},
    {"burrow_subscription_stalled", "account, source, subscription",
     "1 if a subscription has due messages, but has delivered or tried none in the last minute. Other subscriptions, "
     "and those beyond metrics.queues, have no series."},
    {"burrow_topic_published_messages_total", "account, topic",
     "Messages that a topic has accepted, without duplicates. The three series of a topic start with its first one."},
    {"burrow_topic_filtered_copies_total", "account, topic", "Copies that the filters of a topic have withheld."},
    {"burrow_topic_dropped_copies_total", "account, topic",
     "Copies for SNS subscriptions that were discarded because the target queue did not exist."},
    {"burrow_queues_omitted", "", "Queues and partitions that have messages but no series, because of metrics.queues."},
    {"burrow_queue_sample_age_seconds", "", "Age of the queue and account figures in this scrape."},
    {"burrow_account_messages", "account, state",
     "Messages of an account in the shards that this node leads. Accounts beyond metrics.accounts are summed up as "
     "~other."},
    {"burrow_account_bytes", "account", "Size of those messages."},
    {"burrow_account_queues", "account",
     "Non-empty queues of an account in the shards that this node leads. Only the first partition of a queue counts."},
    {"burrow_account_quota_used_ratio", "account, quota",
     "Share of an account's limit of stored_bytes or queues that it uses in the shards that this node leads. Only for "
     "the metrics.accounts fullest accounts."},
    {"burrow_account_requests_total", "account",
     "Requests of an account that this node has served, in any API. Accounts after the first metrics.accounts are "
     "summed up as ~other."},
    {"burrow_account_transferred_messages_total", "account, direction",
     "Messages that those requests have sent (in), or have received with their bodies (out)."},
    {"burrow_account_transferred_bytes_total", "account, direction",
     "Bytes of those requests (in) and of their responses (out), including headers."},
    {"burrow_account_refused_total", "account, reason",
     "Requests of an account that this node rejected because of the key (rights), a rate limit (rate) or a quota "
     "(limit)."},

    // Every node reports its own view of the whole cluster.
    {"burrow_nodes", "state", "Nodes of the cluster that are up or down, as this node sees them."},
    {"burrow_member_up", "member, member_zone", "1 if this node sees that node as up, otherwise 0."},
    {"burrow_member_disk", "member, condition",
     "1 for a node whose disk is low, full or hung, as that node has announced it. Healthy disks have no series."},
    {"burrow_cluster_can_lose", "failure", "1 if every shard would survive the loss of any one node, or any one zone."},
    {"burrow_shards", "", "Shards of the cluster, including the metadata shard."},
    {"burrow_shards_without_leader", "", "Shards of the cluster that have no leader or no majority."},
    {"burrow_shards_under_replicated", "",
     "Shards of the cluster with a voter that is down, silent, damaged or unable to write."},
    {"burrow_shards_in_one_zone", "", "Shards of the cluster whose available voters are all in the same zone."},
    {"burrow_shards_led", "", "Shards that this node leads."},
    {"burrow_replica_lag_entries", "", "Largest lag of a responding voter in the shards that this node leads."},

    {"burrow_build_info", "version, commit", "Always 1. The labels identify the program."},
    {"burrow_time_seconds", "", "This node's clock, in Unix time."},
    {"burrow_clock_step_seconds", "",
     "The last step of the majority's clocks, for an hour after it; otherwise 0. Negative if it was backwards."},
    {"burrow_date_lag_seconds", "", "A step of more than a day that due times and schedules do not follow yet."},
    {"burrow_disk_size_bytes", "", "Size of the file system of the data directory, including reserved blocks."},
    {"burrow_disk_used_bytes", "", "Used space on that file system."},
    {"burrow_disk_used_ratio", "", "Used share of the space that the node can fill, as in the Use% column of df."},
    {"burrow_disk_low", "", "1 while the node rejects inserts or all writes because disk space is low."},
    {"burrow_disk_hung", "", "1 while writes to the data directory fail, or do not complete within disk.timeout."},
    {"process_cpu_seconds_total", "", "User and system CPU time of the process."},
    {"process_resident_memory_bytes", "", "Resident memory of the process."},
    {"process_virtual_memory_bytes", "", "Virtual memory of the process."},
    {"process_open_fds", "", "Open file descriptors."},
    {"process_max_fds", "", "Limit on open file descriptors."},
    {"process_threads", "", "Threads of the process."},
    {"process_start_time_seconds", "", "Start time of the process, in Unix time."},
};
// clang-format on

} // namespace

std::span<const scraped_metric> scraped_metrics() { return scraped_metric_rows; }

metric_page::metric_page() {
  for (const auto& row : scraped_metrics()) {
    auto& family = families_.emplace_back();
    family.name = row.name;
    family.help = row.help;
    family.type = row.is_counter() ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge;
  }
}

void metric_page::add_series(std::string_view name, double value, std::initializer_list<std::string_view> labels) {
  const auto rows = scraped_metrics();
  const auto row = std::ranges::find(rows, name, &scraped_metric::name);
  BURROW_ASSERT(row != rows.end());
  auto& series = families_[static_cast<std::size_t>(row - rows.begin())].metric.emplace_back();
  series.counter.value = series.gauge.value = value;
  auto names = row->labels;
  for (const auto label : labels) {
    BURROW_ASSERT(!names.empty());
    const auto label_name = names.substr(0, names.find(','));
    if (!label.empty()) series.label.push_back({std::string(label_name), std::string(label)});
    names.remove_prefix(std::min(names.size(), label_name.size() + 2));
  }
  BURROW_ASSERT(names.empty());
}

std::string metric_page::text() const { return prometheus::TextSerializer().Serialize(families_); }

} // namespace burrow
