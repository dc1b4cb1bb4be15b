// What a replica knows about steps of the wall clocks, and what it makes of them as a leader (README.md).
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <map>
#include <optional>

namespace burrow {

/// Clocks that differ by more have been stepped. A smaller difference is slewed.
inline constexpr duration clock_tolerance{5'000};
[[nodiscard]] constexpr bool clocks_agree(instant a, instant b) { return std::chrono::abs(a - b) <= clock_tolerance; }

/// A voter's report that waits for a paused process looks like a clock that is behind. A delay of up to this leaves it
/// within clock_tolerance.
inline constexpr duration clock_report_delay_max{3'000};

/// What every replica remembers from its log, for the time when it leads.
class clock_history {
 public:
  /// An entry was appended. `applied` are the offsets of the applied state.
  void appended(log_index index, const clock_offsets& offsets, const clock_offsets& applied);
  void truncate(log_index from) { changes_.erase(changes_.lower_bound(from), changes_.end()); }
  /// The offsets of the last entry in the log.
  [[nodiscard]] const clock_offsets& logged(const clock_offsets& applied) const {
    return changes_.empty() ? applied : changes_.rbegin()->second;
  }

  /// An entry with this time and wall offset was applied. `step` is the change of that offset.
  void note_applied(log_index index, instant time, duration offset, duration step, const clock_reading& own);
  /// The present shard time, counted by the steady clock from an entry that agreed with this node's wall clock.
  [[nodiscard]] std::optional<instant> estimate(const clock_reading& own) const;
  /// Whether this node's wall clock has been stepped since that entry.
  [[nodiscard]] bool has_stepped(const clock_reading& own) const;
  /// The last step if it was applied within the past hour, and otherwise 0.
  [[nodiscard]] duration recent_step(duration steady) const;

 private:
  std::map<log_index, clock_offsets> changes_; ///< the entries that change the offsets, until they are applied
  instant entry_time_;                         ///< no_instant = there is no estimate
  clock_reading entry_seen_;
  duration step_{0}, step_seen_{0};
};

/// A leader's offsets.
class step_follower {
 public:
  step_follower() = default;
  step_follower(const clock_offsets& logged, duration steady)
      : offsets_(logged)
      , stepped_at_(steady) {}

  /// `majority` is the wall clock on which most voters agree, if there is one.
  void observe(instant shard_time, std::optional<instant> majority, const clock_reading& own);
  [[nodiscard]] const clock_offsets& offsets() const { return offsets_; }
  /// Whether it needs further readings of the voters' clocks.
  [[nodiscard]] bool is_confirming() const { return differs_since_.has_value(); }
  /// When dates will follow a large step.
  [[nodiscard]] std::optional<duration> wake() const;

 private:
  clock_offsets offsets_;
  duration stepped_at_{0}, observed_at_{0};
  std::optional<duration> differs_since_;
};

} // namespace burrow
