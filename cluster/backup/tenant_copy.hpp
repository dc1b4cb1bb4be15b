// One tenant's part of a backup, staged in a scratch store. A backup orders bodies by log index, and a restore needs
// them by queue.
#pragma once

#include "cluster/backup/read.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"

#include <map>

namespace burrow::backup {

struct staged_message {
  queue::moved_message moved;  ///< `to` names its queue
  shard_id shard;              ///< of the backup, which has its body
  std::size_t partition = 0;   ///< of its queue in the backup
  bool is_due_to_move = false; ///< its queue dead-letters it if it has expired
};

class tenant_copy {
 public:
  /// `scratch` must be empty. If `selection` names a queue, the backlogs of its subscriptions are not staged.
  tenant_copy(store& scratch, queue_ref selection, damage_report& damage)
      : scratch_(scratch)
      , damage_(damage)
      , selection_(std::move(selection)) {}

  /// Reads the shards of the tenant's account, and all others too if the account has had partitioned queues.
  /// Errors: config_invalid if the backup lacks a shard that the tenant uses, and those of load_shard().
  [[nodiscard]] result<void> load(target& from, const manifest& backup, const read_observer& observer);
  [[nodiscard]] std::uint64_t queues() const { return queues_; }
  [[nodiscard]] std::uint64_t body_bytes() const { return body_bytes_; }
  [[nodiscard]] bool has_delivery_queue() const { return has_delivery_queue_; }
  [[nodiscard]] const std::vector<queue::stored_subscription>& subscriptions() const { return subscriptions_; }
  /// The shards of a queue's partitions; empty unless it has several.
  [[nodiscard]] std::vector<shard_id> partitions_of(const std::string& name) const;

  using settings_visitor = std::function<result<void>(const queue_ref&, queue::settings)>;
  using message_visitor = std::function<result<void>(staged_message)>;
  /// Visits each queue that has settings. A source comes before its delivery queues.
  [[nodiscard]] result<void> for_each_settings(const settings_visitor& each) const;
  /// Visits the delivery queues of subscriptions(), which the function above leaves out for one queue.
  [[nodiscard]] result<void> for_each_delivery_settings(const settings_visitor& each) const;
  /// Visits every message once, in the order of its partition, and always in the same sequence. A message that was
  /// between two queues comes last, for the queue that would have received it. Its times are dates.
  [[nodiscard]] result<void> for_each_message(const message_visitor& each) const;
  /// Visits each schedule with its message.
  [[nodiscard]] result<void> for_each_schedule(const std::function<result<void>(queue::schedule)>& each) const;
  /// Returns nothing, and reports the message as lost, if its body is damaged and that loss is accepted.
  [[nodiscard]] result<std::optional<std::string>> read_body(const staged_message& message) const;

 private:
  using queue_visitor = std::function<result<void>(shard_id, const queue_ref&, const queue::queue_record&)>;
  struct found_layout {
    shard_id shard;
    queue::layout layout;
    [[nodiscard]] bool is_live() const { return layout.is_partitioned() && !layout.ending; }
  };

  [[nodiscard]] result<void> load_one(target& from, const manifest& backup, shard_id shard,
                                      const read_observer& observer);
  [[nodiscard]] bool is_selected(const queue_ref& name) const {
    return name.tenant == selection_.tenant && (selection_.queue.empty() || name.queue == selection_.queue);
  }
  void note_queue(shard_id shard, std::string_view key, std::string_view value);
  [[nodiscard]] result<void> for_each_queue(const queue_visitor& each) const;
  [[nodiscard]] result<void> visit_settings(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                            const settings_visitor& each) const;
  [[nodiscard]] result<void> scan(shard_id shard, std::string_view prefix, const pair_visitor& each) const;
  [[nodiscard]] result<std::optional<std::string>> get(shard_id shard, std::string_view key) const;
  [[nodiscard]] result<void> visit_queue(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                         const message_visitor& each) const;
  [[nodiscard]] result<void> visit_leaving(shard_id shard, std::string_view key, std::string_view value,
                                           const message_visitor& each) const;

  store& scratch_;
  damage_report& damage_;
  queue_ref selection_;
  std::vector<shard_id> shards_;
  std::map<shard_id, duration> date_offsets_;
  bool wide_ = false, has_delivery_queue_ = false;
  /// The latest layout of each queue that has one. The home has it, unless the home's shard has lost data.
  std::map<std::string, found_layout> layouts_;
  std::uint64_t queues_ = 0, body_bytes_ = 0;
  std::vector<queue::stored_subscription> subscriptions_;
};

} // namespace burrow::backup
