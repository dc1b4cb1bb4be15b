// Joins what several partitions return for one list or take, and tracks how much of its limits is left.
#pragma once

#include "cluster/routing/job.hpp"

namespace burrow::partitioning {

class page {
 public:
  page() = default;
  explicit page(const operation& whole);

  [[nodiscard]] bool is_empty() const { return counted_ == 0; }
  [[nodiscard]] bool is_full() const;
  /// The limits for the next partition; 0 = none.
  [[nodiscard]] std::uint64_t messages_left() const { return messages_max_ == 0 ? 0 : messages_max_ - counted_; }
  [[nodiscard]] std::uint64_t bytes_left() const { return bytes_max_ == 0 ? 0 : bytes_max_ - bytes_; }
  /// A partition returns at least one message, whatever its size. Whether the page has room for that one.
  [[nodiscard]] bool has_room_for(const queue::message& first) const;

  /// Adds a messages_answer.
  void add_listed(shard_id shard, operation_result& part);
  /// Adds the result of a take, even a failed one: its earlier steps may have claimed messages.
  void add_taken(const operation& whole, shard_id shard, operation_result& part);
  void note_queue_exists(bool exists) { queue_exists_ = queue_exists_ || exists; }

  /// The joined take_reply or messages_answer, without cursors. It leaves the page unusable.
  [[nodiscard]] result_ptr join(const operation& whole, bool more);

 private:
  void add_items(shard_id shard, std::vector<queue::message>& items, operation_result& part);

  operation_result joined_;
  std::vector<queue::message> items_;
  std::uint64_t messages_max_ = 0, bytes_max_ = 0;
  std::uint64_t count_ = 0;   ///< messages in the result
  std::uint64_t counted_ = 0; ///< towards the limit: a replay also counts those that its claim no longer holds
  std::uint64_t bytes_ = 0;
  instant now_;
  bool queue_exists_ = false;
  bool replayed_ = false;
  queue::group_mode groups_ = queue::group_mode::none;
  std::optional<std::uint16_t> max_claims_;
  std::uint32_t keep_finished_s_ = 0;
};

} // namespace burrow::partitioning
