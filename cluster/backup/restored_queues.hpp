// The queues of the running cluster that a restore fills: their settings, partitions and subscriptions, and the shard
// to which each message goes.
//
// A partitioned queue gets a new layout, because the running cluster may have other shards, or the queue may exist
// there already. In the functions below, `original` lists the shards of the queue's partitions in the backup, and is
// empty unless it had several.
#pragma once

#include "cluster/backup/tenant_restore.hpp"
#include "cluster/queue/records/subscription_records.hpp"

#include <map>

namespace burrow::backup {

class restored_queues {
 public:
  restored_queues(restore_access& cluster, const tenant_restore_options& options)
      : cluster_(cluster)
      , options_(options) {}

  /// Under another tenant's name or another routing, a delivery queue needs a new id to lie beside its source.
  void plan_subscription(const queue::stored_subscription& original);
  /// Stores it paused, in place of one with its name. `original` must have its message.
  [[nodiscard]] result<void> add_schedule(queue::schedule original);
  /// Stores the backup's settings, or creates the planned subscription of a delivery queue. The restore of a single
  /// queue never replaces settings.
  [[nodiscard]] result<void> configure(const std::string& name, queue::settings settings,
                                       const std::vector<shard_id>& original);
  /// Routes by the queue's current layout from now on, and returns its settings. It changes nothing in the cluster.
  [[nodiscard]] result<queue::settings_answer> read_layout(const std::string& name,
                                                           const std::vector<shard_id>& original);
  /// Gives each partition a copy of the home's settings. If the layout is ending, this completes the deletion.
  [[nodiscard]] result<void> send_copies(const std::string& name, const queue::settings& value,
                                         const queue::layout& layout);

  /// Returns false if the name is that of a delivery queue whose subscription has expired.
  bool rename_delivery_queue(std::string& name) const;
  /// `partition` is where the message was in the backup. Without a known layout, the result is the queue's home.
  [[nodiscard]] shard_id shard_for(const std::string& name, const queue::message& message, std::size_t partition);
  /// Points the origin of a dead letter to the running cluster, so that it can be redriven.
  void place_origin(queue::message& message);

 private:
  struct planned_subscription {
    std::string source;
    queue::subscribe command;
    bool has_expired = false;
    [[nodiscard]] std::string delivery_queue() const { return queue::delivery_queue_name(source, command.id); }
  };
  struct restored_layout {
    queue::layout layout;
    /// Messages without a key use this many partitions. A repeated restore must send each message to the same shard,
    /// even if the queue has grown meanwhile.
    std::size_t spread = 1;
    std::vector<shard_id> original;
  };

  /// The reply may be a refusal. If the queue is being deleted, that is completed first.
  result<queue::settings_reply> configure_home(const std::string& name, const queue::configure& change);
  queue::configure growth(const std::string& name, const queue::layout& current, const std::vector<shard_id>& original,
                          std::size_t partitions);
  result<void> subscribe(planned_subscription& planned, queue::settings settings);
  void remember_layout(const std::string& name, const queue::layout& layout, const std::vector<shard_id>& original);
  [[nodiscard]] std::size_t partitions_wanted(const std::vector<shard_id>& original) const;
  shard_id shard_of(const std::string& name);

  restore_access& cluster_;
  const tenant_restore_options& options_;
  std::map<std::string, planned_subscription> subscriptions_; ///< by the old name of the delivery queue
  std::map<std::string, restored_layout> layouts_;            ///< of the partitioned queues
  std::string routed_name_;                                   ///< routing sorts all shards, so the last result is kept
  shard_id routed_shard_;
};

} // namespace burrow::backup
