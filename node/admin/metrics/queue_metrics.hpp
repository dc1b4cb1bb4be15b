// The series of queues and accounts in /metrics. Pure.
#pragma once

#include "node/admin/survey/queue_lister.hpp"
#include "node/base/metric_page.hpp"

#include <set>

namespace burrow {

/// What a scrape shows of a pass over lister_scope::led_shards.
struct queue_sample {
  /// Beyond `accounts_max`, the accounts with the fewest messages are added up under one name.
  queue_sample(const survey& listed, account_totals totals, std::size_t queues_max, std::size_t accounts_max);

  std::shared_ptr<const queue_list> parts;
  std::vector<const surveyed_queue*> sampled, discarding; ///< they point into `parts`
  account_totals accounts;
};

/// Adds the series of the shards in `led`.
void add_queue_metrics(metric_page& page, const queue_sample& sample, const std::set<shard_id>& led, instant now);

} // namespace burrow
