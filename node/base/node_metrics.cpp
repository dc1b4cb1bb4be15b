#include "node/base/node_metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

namespace burrow {
namespace {

prometheus::Gauge* gauge(prometheus::Registry& registry, const char* name, const char* help) {
  return &prometheus::BuildGauge().Name(name).Help(help).Register(registry).Add({});
}

} // namespace

void mark_starting(prometheus::Registry& registry, bool starting) {
  gauge(registry, "burrow_node_starting",
        "1 while the node is waiting for its store or cluster and is not serving clients.")
      ->Set(starting ? 1 : 0);
}

prometheus::Gauge& foreign_nodes_gauge(prometheus::Registry& registry) {
  return *gauge(registry, "burrow_join_foreign_nodes",
                "Addresses in this node's join setting at which a node of another cluster is running. If there are "
                "none, the nodes of other clusters that call this one.");
}

prometheus::Gauge& auth_stale_gauge(prometheus::Registry& registry) {
  return *gauge(registry, "burrow_auth_stale",
                "1 while the node refuses all keys and is not ready, because it may have missed a change to them.");
}

prometheus::Gauge& backup_failing_gauge(prometheus::Registry& registry) {
  return *gauge(registry, "burrow_backup_failing",
                "1 if the cluster's latest backup to backup.to failed, found damage that it could not repair, or could "
                "not delete old backups.");
}

node_metrics::node_metrics(const std::shared_ptr<prometheus::Registry>& registry)
    : registry_(registry) {
  auto& r = *registry_;
  mark_starting(r, false);
  foreign_nodes_gauge(r);
  auth_stale_gauge(r);
  backup_failing_gauge(r);
  layout_repairs_ = &prometheus::BuildCounter()
                         .Name("burrow_layout_repairs_total")
                         .Help("Repairs of partitioned queues whose shards disagreed after a loss of data.")
                         .Register(r)
                         .Add({});
  restored_ = &prometheus::BuildCounter()
                   .Name("burrow_restored_messages_total")
                   .Help("Messages of the tenant and queue restores that this node has completed.")
                   .Register(r)
                   .Add({});
  last_success_ = gauge(r, "burrow_backup_last_success_timestamp_seconds",
                        "Completion time of the cluster's last successful backup, in Unix time; 0 if there was none.");
  last_ = gauge(r, "burrow_backup_last_timestamp_seconds",
                "The earlier name of burrow_backup_last_success_timestamp_seconds.");
  bytes_ = gauge(r, "burrow_backup_last_bytes", "Size of the last successful backup.");
  seconds_ = gauge(r, "burrow_backup_last_duration_seconds", "Duration of the last successful backup.");
  set_aside_ = gauge(r, "burrow_store_set_aside_timestamp_seconds",
                     "Time at which this node last moved a store to lost/ after losing synced writes, in Unix time; 0 "
                     "if there is none.");
  auto& ended =
      prometheus::BuildCounter().Name("burrow_backups_total").Help("Finished backups, by outcome.").Register(r);
  done_ = &ended.Add({{"outcome", "done"}});
  failed_ = &ended.Add({{"outcome", "failed"}});
  cancelled_ = &ended.Add({{"outcome", "cancelled"}});
}

void node_metrics::backup_known(std::int64_t unix_seconds, std::uint64_t bytes, double seconds) {
  last_->Set(static_cast<double>(unix_seconds));
  last_success_->Set(static_cast<double>(unix_seconds));
  bytes_->Set(static_cast<double>(bytes));
  seconds_->Set(seconds);
}

void node_metrics::store_set_aside(instant when) { set_aside_->Set(static_cast<double>(when.ms) / 1e3); }

void node_metrics::layout_repaired() { layout_repairs_->Increment(); }

void node_metrics::messages_restored(std::uint64_t count) { restored_->Increment(static_cast<double>(count)); }

void node_metrics::backup_ended(bool good, bool cancelled) {
  (good ? done_ : cancelled ? cancelled_ : failed_)->Increment();
}

} // namespace burrow
