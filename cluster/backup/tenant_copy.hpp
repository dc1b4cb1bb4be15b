// One tenant's part of a backup, staged in a scratch store. A backup orders bodies by log index, and a restore needs
// them by queue.
#pragma once

#include "cluster/backup/read.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/queue/records/subscription_records.hpp"

#include <map>

namespace burrow::backup {

class tenant_copy {
 public:
  /// `scratch` must be empty. `shards` are those of the tenant's account. If the account has had partitioned queues,
  /// load() reads the other shards too.
  tenant_copy(store& scratch, tenant_id tenant, std::vector<shard_id> shards, damage_report& damage)
      : scratch_(scratch)
      , damage_(damage)
      , tenant_(std::move(tenant))
      , shards_(std::move(shards)) {}

  /// Errors: config_invalid if the backup lacks a shard that the tenant uses, and those of load_shard().
  [[nodiscard]] result<void> load(target& from, const manifest& backup, const read_observer& observer);
  [[nodiscard]] std::uint64_t queues() const { return queues_; }
  [[nodiscard]] std::uint64_t body_bytes() const { return body_bytes_; }
  [[nodiscard]] const std::vector<queue::stored_subscription>& subscriptions() const { return subscriptions_; }
  /// The shards of a queue's partitions; empty unless it has several.
  [[nodiscard]] std::vector<shard_id> partitions_of(const std::string& name) const;

  struct visitor {
    /// Called for each queue that has settings, before any message. A source comes before its delivery queues.
    std::function<result<void>(const queue_ref&, queue::settings)> settings;
    /// `to` names the queue. `is_due_to_move` means that the queue dead-letters the message if it has expired.
    std::function<result<void>(queue::moved_message, bool is_due_to_move, std::string body)> message;
    /// Called with the index of the partition from which the following messages come.
    std::function<void(std::size_t)> partition = [](std::size_t) {};
    /// Called instead of `message` if the body is lost, and that loss is accepted.
    std::function<void()> lost = [] {};
  };
  /// Visits every message once, in the order of its partition, and always in the same sequence. A message that was
  /// between two queues comes last, for the queue that would have received it.
  [[nodiscard]] result<void> visit(const visitor& each) const;

 private:
  using queue_visitor = std::function<result<void>(shard_id, const queue_ref&, const queue::queue_record&)>;
  struct found_layout {
    shard_id shard;
    queue::layout layout;
    [[nodiscard]] bool is_live() const { return layout.is_partitioned() && !layout.ending; }
  };

  [[nodiscard]] result<void> load_one(target& from, const manifest& backup, shard_id shard,
                                      const read_observer& observer);
  void note_queue(shard_id shard, std::string_view key, std::string_view value);
  [[nodiscard]] result<void> for_each_queue(const queue_visitor& each) const;
  [[nodiscard]] result<void> visit_settings(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                            const visitor& each) const;
  [[nodiscard]] result<void> scan(shard_id shard, std::string_view prefix, const pair_visitor& each) const;
  [[nodiscard]] result<std::optional<std::string>> get(shard_id shard, std::string_view key) const;
  [[nodiscard]] result<void> visit_queue(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                         const visitor& each) const;
  [[nodiscard]] result<void> visit_leaving(shard_id shard, std::string_view key, std::string_view value,
                                           const visitor& each) const;
  [[nodiscard]] result<void> visit_message(shard_id shard, queue::moved_message message, bool is_due_to_move,
                                           const visitor& each) const;

  store& scratch_;
  damage_report& damage_;
  tenant_id tenant_;
  std::vector<shard_id> shards_;
  bool wide_ = false;
  /// The latest layout of each queue that has one. The home has it, unless the home's shard has lost data.
  std::map<std::string, found_layout> layouts_;
  std::uint64_t queues_ = 0, body_bytes_ = 0;
  std::vector<queue::stored_subscription> subscriptions_;
};

} // namespace burrow::backup
