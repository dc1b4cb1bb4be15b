// Reads dates and times.
#pragma once

#include "cluster/base/time.hpp"

#include <optional>
#include <string_view>

namespace burrow {

/// A date from 1970 to 9999 with an optional time, fraction and zone; UTC if it has no zone. Precise to a millisecond.
[[nodiscard]] std::optional<instant> parse_timestamp(std::string_view text);
/// A date-time of RFC 3339, which must have an offset. A time before 1970 is returned as the earliest instant.
[[nodiscard]] std::optional<instant> parse_rfc3339(std::string_view text);
/// Exactly YYYYMMDDThhmmssZ.
[[nodiscard]] std::optional<instant> parse_basic_timestamp(std::string_view text);
/// A date in a header, in GMT (RFC 9110 section 5.6.7).
[[nodiscard]] std::optional<instant> parse_http_date(std::string_view text);

} // namespace burrow
