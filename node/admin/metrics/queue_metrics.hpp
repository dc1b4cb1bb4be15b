// The series of queues and accounts in /metrics. Pure.
#pragma once

#include "node/admin/common/account_quota.hpp"
#include "node/admin/survey/queue_lister.hpp"
#include "node/base/metric_page.hpp"

#include <set>

namespace burrow {

struct account_quota_sample {
  tenant_id account;
  account_quota quota;
  std::map<shard_id, account_holdings> held;
};
/// The accounts that are nearest to a limit.
[[nodiscard]] std::vector<account_quota_sample>
sample_quotas(const shard_holdings& holdings, const quota_lookup& quota_of_account, std::size_t accounts_max);

/// What a scrape shows of a pass over lister_scope::led_shards.
struct queue_sample {
  /// Beyond `accounts_max`, the accounts with the fewest messages are added up under one name.
  queue_sample(const survey& listed, account_totals totals, std::size_t queues_max, std::size_t accounts_max);

  std::shared_ptr<const queue_list> parts;
  std::vector<const surveyed_queue*> sampled, discarding; ///< they point into `parts`
  account_totals accounts;
  std::vector<account_quota_sample> quotas;
};

/// Adds the series of the shards in `led`.
void add_queue_metrics(metric_page& page, const queue_sample& sample, const std::set<shard_id>& led, instant now);

} // namespace burrow
