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
  std::uint64_t days_before_last = 0; ///< `L` is bit 0, and `L-2` bit 2
  std::uint64_t nth_weekdays = 0;     ///< `d#n` is bit 7 * n + d, and `dL` bit d
  bool needs_either_day = false;      ///< both day fields are restricted, so one of them suffices
  bool operator==(const cron_expression&) const = default;
};

struct zoned_cron {
  std::string_view expression, zone;
};
/// Splits off a time zone that follows the expression, or precedes it as `CRON_TZ=` or `TZ=`. `zone` can be empty.
[[nodiscard]] zoned_cron split_time_zone(std::string_view text);

/// Errors: invalid_parameter, with a sentence that gives the position. An expression that never matches is an error.
[[nodiscard]] result<cron_expression> parse_cron(std::string_view text);

/// The first due time later than `after`. A time that the clocks skip is due at the end of the gap, and one that they
/// repeat is due the first time. An expression that matches every hour just follows the clocks. Nothing after 9999.
[[nodiscard]] std::optional<instant> next_cron_time(const cron_expression& cron, const cctz::time_zone& zone,
                                                    instant after);

} // namespace burrow::schedules
