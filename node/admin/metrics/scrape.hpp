// The part of /metrics that is computed for each scrape: queues, accounts, the cluster, and the process.
#pragma once

#include "actors/gateway/access/recent_refusals.hpp"
#include "actors/gateway/server/account_traffic.hpp"
#include "actors/membership/placement_actor.hpp"
#include "node/admin/common/account_quota.hpp"
#include "node/admin/metrics/on_demand.hpp"
#include "node/base/metric_page.hpp"

#include <optional>

namespace burrow {

class queue_lister;
class shard_client;
struct queue_sample;

struct series_limits {
  std::size_t queues = 0, accounts = 0;
};

struct scrape_options {
  node_id self;
  std::string data; ///< the data directory
  std::chrono::steady_clock::time_point started;
  series_limits most;
  const shard_client& shards;
  /// These two may block, and are called only from jobs.
  std::function<std::optional<node_status>()> status;
  std::function<std::optional<cluster_groups>()> cluster;
  std::shared_ptr<recent_refusals> refusals;  ///< may be null
  std::shared_ptr<account_traffic> traffic{}; ///< may be null
  quota_lookup quotas{};                      ///< may be null
  clock_source clock;
};

/// Thread-safe.
class metrics_scrape {
 public:
  metrics_scrape(job_runner& jobs, scrape_options options);
  ~metrics_scrape();

  /// Prometheus text. Without `with_names` it has no series that names an account or a queue.
  [[nodiscard]] std::string text(bool with_names);

 private:
  [[nodiscard]] std::shared_ptr<const queue_sample> sample_queues(const job& self);
  void add_process_metrics(metric_page& page) const;
  void add_refusal_metrics(metric_page& page) const;

  const scrape_options options_;
  const double start_time_;                    ///< in Unix time; computed once, because alerts count its changes
  const std::unique_ptr<queue_lister> lister_; ///< used only by the job of queues_
  // Separate, so that a slow one does not hold back the others.
  on_demand<node_status> status_;
  on_demand<cluster_groups> cluster_;
  on_demand<queue_sample> queues_;
};

} // namespace burrow
