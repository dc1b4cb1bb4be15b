// The IANA time zones of this machine, from $TZDIR or /usr/share/zoneinfo. Thread-safe. A zone is read once per
// process.
#pragma once

#include <cctz/time_zone.h>

#include <optional>
#include <string>

namespace burrow {

/// `UTC` exists even without tzdata. Only a name that is listed in the directory is ever opened.
[[nodiscard]] std::optional<cctz::time_zone> find_time_zone(const std::string& name);
/// The zone that was probably meant, for example Europe/Berlin for `berlin`.
[[nodiscard]] std::optional<std::string> similar_time_zone(const std::string& name);

} // namespace burrow
