// Turns a schedule, as it was read from its shard, into the command that the leader sends next.
#pragma once

#include "cluster/queue/types/schedule.hpp"
#include "cluster/routing/operation.hpp"
#include "cluster/schedule/cron.hpp"

#include <functional>

namespace burrow::schedules {

/// Nothing if this node does not have the zone.
using zone_finder = std::function<std::optional<cctz::time_zone>(const std::string& name)>;

inline constexpr std::string_view name_meta = "schedule", time_meta = "scheduled-at";
inline constexpr std::string_view unknown_zone_result = "unknown-time-zone";

/// The due times of one schedule.
class timetable {
 public:
  /// Nothing if the zone is unknown, or the expression is invalid.
  [[nodiscard]] static std::optional<timetable> of(const queue::schedule& item, const zone_finder& find_zone);
  /// The earliest that is not settled. Like next_after(), it returns no_instant if there is none.
  [[nodiscard]] instant first() const { return due_ != no_instant ? due_ : next_after(since_); }
  [[nodiscard]] instant next_after(instant time) const;
  /// The latest due time until `now`, or first() if that is later. After a very long outage it returns an earlier one,
  /// whose `next` has passed too.
  [[nodiscard]] queue::schedule_run latest_run(instant now) const;

 private:
  cron_expression cron_;
  cctz::time_zone zone_;
  duration interval_{0}; ///< 0 = by `cron_`
  instant since_, due_;
};

/// An insert if a run is due, and otherwise a `postpone`. `item` must have its message, and must not be paused.
[[nodiscard]] operation plan_run(const queue::schedule& item, instant now, const zone_finder& find_zone);
/// An insert that sends the message now, and leaves the due times as they are.
[[nodiscard]] operation plan_manual_run(const queue::schedule& item, instant now);
/// The run of an operation from plan_run() or report_refusal().
[[nodiscard]] const queue::schedule_run& run_of(const operation& planned);
/// Records why the insert of a run did not happen. With an empty reason, the run is skipped.
[[nodiscard]] operation report_refusal(const operation& insert, std::string_view reason);

/// The value of `scheduled-at`: RFC 3339 in UTC, with milliseconds.
[[nodiscard]] std::string format_due_time(instant due);

} // namespace burrow::schedules
