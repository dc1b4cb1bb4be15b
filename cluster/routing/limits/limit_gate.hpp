// Applies max_messages, max_bytes and max_claimed to a partitioned queue as a whole. Every insert and claim passes it
// on the way to its partition (README.md).
#pragma once

#include "cluster/routing/limits/usage_ledger.hpp"
#include "cluster/routing/limits/usage_survey.hpp"
#include "cluster/routing/part_control.hpp"

#include <deque>
#include <list>
#include <optional>

namespace burrow::partitioning {

class limit_gate final : public job {
 public:
  /// A part waits no longer for settings or figures. It then goes with those that the router has.
  static constexpr duration wait_max{2'000};
  /// The result of an insert waits no longer for the oldest messages to be dropped.
  static constexpr duration hold_max{5'000};

  explicit limit_gate(part_control& parts)
      : parts_(parts) {}

  [[nodiscard]] static bool applies_to(const operation& command);
  /// `sender` tells the parts of one request from those of others.
  void submit(queue_context& queue, part_number number, operation_ptr command, const job* sender);
  /// Call it with the result of every part that the gate applies to. If it returns true, the gate responds later.
  [[nodiscard]] bool holds_result(queue_context& queue, part_number number, const result_ptr& outcome);
  /// The settings of the current layout.
  void learn(queue_context& queue, const queue::queue_rules& rules);

  void start(queue_context&, request) override {}
  void completed(queue_context&, const part&, result_ptr) override {}
  void wake(queue_context& queue) override;
  void layout_changed(queue_context& queue) override;

 private:
  struct gated_part {
    part_number number = 0;
    operation_ptr command;
    const job* sender = nullptr;
    instant deadline;
    std::uint64_t surveys_before = 0; ///< those with a higher number began after it arrived, or returned
    result_ptr outcome{};
  };

  void advance_soon(queue_context& queue);
  void advance(queue_context& queue);
  void read_rules(queue_context& queue);
  void begin_survey(queue_context& queue);
  void end_survey(queue_context& queue, std::uint64_t dropped);

  /// Returns false if the part has to wait. `alone` is the sender whose part has just passed alone.
  [[nodiscard]] bool try_pass(const queue_context& queue, const gated_part& waiting, const job*& alone);
  void pass(const queue_context& queue, const gated_part& waiting, const queue_usage& reserved,
            const std::optional<queue_usage>& others);
  void pass_near_limit(const queue_context& queue, const gated_part& waiting, const queue_usage& amount);

  /// What is unused of each limit, by the latest survey.
  [[nodiscard]] queue_usage room() const;
  [[nodiscard]] queue_usage allowance(const queue_context& queue) const;
  [[nodiscard]] bool fits(const queue_usage& amount, const queue_usage& within) const;
  [[nodiscard]] std::uint64_t claims_for(shard_id shard) const;
  [[nodiscard]] bool is_survey_due(const queue_context& queue) const;

  part_control& parts_;
  std::shared_ptr<usage_survey> survey_ = std::make_shared<usage_survey>();
  usage_ledger ledger_;
  std::optional<queue_usage> limits_; ///< nothing: the settings of this layout are not known yet
  bool drops_oldest_ = false;
  unsigned rule_reads_ = 0; ///< in flight

  std::list<gated_part> waiting_;
  std::map<part_number, gated_part> in_flight_; ///< only those that a limit applies to
  std::deque<gated_part> held_;                 ///< inserts that are stored, and wait for the drop
  std::uint64_t begun_ = 0, finished_ = 0;      ///< numbers of surveys
  std::uint64_t outdated_ = 0;                  ///< surveys up to this one began under another layout
  instant surveyed_at_;                         ///< no_instant: there are no figures for this layout
  bool is_advancing_soon_ = false;
};

} // namespace burrow::partitioning
