// Cron expressions, and the search for their next time in a time zone.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/base/time.hpp"

#include <cctz/time_zone.h>

#include <cstdint>
#include <optional>
#include <string_view>

namespace burrow::schedules {

/// Bit n of a field is set if the value n matches. Sunday is 0.
struct cron_expression {
  std::uint64_t minutes = 0, hours = 0, days = 0, months = 0, weekdays = 0;
  bool needs_either_day = false; ///< both day fields are restricted, so one of them suffices
  bool operator==(const cron_expression&) const = default;
};

/// Errors: invalid_parameter, with a sentence that gives the position. An expression that never matches is an error.
[[nodiscard]] result<cron_expression> parse_cron(std::string_view text);

/// The first due time later than `after`. A time that the clocks skip is due at the end of the gap. A time that they
/// repeat is due the first time, and the second time too if the expression matches every hour. Nothing after year 9999.
[[nodiscard]] std::optional<instant> next_cron_time(const cron_expression& cron, const cctz::time_zone& zone,
                                                    instant after);

} // namespace burrow::schedules
