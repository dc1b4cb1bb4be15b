// One tenant's part of a backup, staged in a scratch store. A backup orders bodies by log index, and a restore needs
// them by queue.
#pragma once

#include "cluster/backup/read.hpp"
#include "cluster/queue/state/move_records.hpp"
#include "cluster/queue/state/subscription_records.hpp"

namespace burrow::backup {

class tenant_copy {
 public:
  /// `scratch` must be empty. `shards` are those that may hold the tenant's queues.
  tenant_copy(store& scratch, tenant_id tenant, std::vector<shard_id> shards)
      : scratch_(scratch)
      , tenant_(std::move(tenant))
      , shards_(std::move(shards)) {}

  /// Errors: config_invalid if the backup lacks one of the shards, and those of load_shard().
  [[nodiscard]] result<void> load(target& from, const manifest& backup, const read_observer& observer);
  [[nodiscard]] std::uint64_t queues() const { return queues_; }
  [[nodiscard]] std::uint64_t body_bytes() const { return body_bytes_; }
  [[nodiscard]] const std::vector<queue::stored_subscription>& subscriptions() const { return subscriptions_; }

  struct visitor {
    /// Called for each queue that has settings, before any of its messages. A source comes before its delivery queues.
    std::function<result<void>(const queue_ref&, queue::settings)> settings;
    /// `to` names the queue. `is_due_to_move` means that the queue dead-letters the message if it has expired.
    std::function<result<void>(queue::moved_message, bool is_due_to_move, std::string body)> message;
  };
  /// Visits every message once, in the order of its queue, and always in the same sequence. A message that was between
  /// two queues comes last, for the queue that would have received it.
  [[nodiscard]] result<void> visit(const visitor& each) const;

 private:
  [[nodiscard]] result<void> scan(shard_id shard, std::string_view prefix, const pair_visitor& each) const;
  [[nodiscard]] result<std::optional<std::string>> get(shard_id shard, std::string_view key) const;
  [[nodiscard]] result<void> visit_queue(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                         const visitor& each) const;
  [[nodiscard]] result<void> visit_leaving(shard_id shard, std::string_view key, std::string_view value,
                                           const visitor& each) const;
  [[nodiscard]] result<void> visit_message(shard_id shard, queue::moved_message message, bool is_due_to_move,
                                           const visitor& each) const;

  store& scratch_;
  tenant_id tenant_;
  std::vector<shard_id> shards_;
  std::uint64_t queues_ = 0, body_bytes_ = 0;
  std::vector<queue::stored_subscription> subscriptions_;
};

} // namespace burrow::backup
