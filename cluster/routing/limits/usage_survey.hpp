// Reads what each partition of a queue holds. If the queue drops its oldest messages and is over its limit, the survey
// also makes room.
//
// A round lists the oldest messages, then counts, and then drops. In that order, messages that another router drops
// meanwhile are either missing from the count or still in the list, so no excess is dropped twice.
#pragma once

#include "cluster/routing/job.hpp"
#include "cluster/routing/limits/overflow_plan.hpp"

#include <functional>
#include <set>

namespace burrow::partitioning {

class usage_survey final : public job {
 public:
  /// A step goes on without the partitions that have not responded after this time.
  static constexpr duration step_timeout{1'000};

  struct partition_usage {
    queue_usage held;
    std::uint64_t takeable = 0;
    bool is_current = false; ///< it responded to the latest count
  };
  /// Gets the number of dropped messages.
  using handler = std::function<void(queue_context&, std::uint64_t)>;

  /// `drop_above`: the limits to enforce by dropping. `growth`: what was stored since the last survey, if known.
  void begin(queue_context& queue, const queue_usage& drop_above, const queue_usage& growth, handler then);
  [[nodiscard]] bool is_running() const { return step_ != step::idle; }

  /// A partition that does not respond keeps its last figures.
  [[nodiscard]] const std::map<shard_id, partition_usage>& partitions() const { return partitions_; }
  [[nodiscard]] partition_usage at(shard_id shard) const;
  [[nodiscard]] const queue_usage& total() const { return total_; }

  void start(queue_context&, request) override {}
  void completed(queue_context& queue, const part& sent, result_ptr outcome) override;
  void wake(queue_context& queue) override;

 private:
  enum class step : std::uint8_t { idle, listing, counting, dropping };

  void begin_round(queue_context& queue);
  void list_oldest(queue_context& queue);
  void count(queue_context& queue);
  void drop_excess(queue_context& queue);
  void send(queue_context& queue, shard_id shard, operation_body body);
  void await(queue_context& queue, step next);
  void end_step(queue_context& queue);
  void finish(queue_context& queue);
  void record(shard_id shard, const queue_usage& held);
  void record_drop(shard_id shard, std::uint64_t dropped);

  std::map<shard_id, partition_usage> partitions_;
  queue_usage total_;
  std::set<shard_id> busy_;    ///< partitions with a part in flight; they get no second one
  std::set<shard_id> awaited_; ///< those of them that belong to this step
  step step_ = step::idle;

  handler then_;
  std::uint64_t revision_ = 0; ///< of the settings that `drop_above_` is from
  queue_usage drop_above_, excess_;
  std::map<shard_id, queue::messages_answer> oldest_;
  std::map<shard_id, planned_drop> plan_;
  std::uint64_t dropped_ = 0;
  unsigned rounds_ = 0;
};

} // namespace burrow::partitioning
