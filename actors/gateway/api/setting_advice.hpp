// The wording for a wrong name or number in settings, which the API, the CLI's flags and `burrow apply` share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace burrow {

/// The error for an unknown queue setting, with what to use instead. `parent` is the object that holds it, if any.
[[nodiscard]] std::string unknown_setting_text(std::string_view name, std::string_view parent = {});

/// Such as ` (14 days)`, to follow a number of seconds. Empty unless they are whole days.
[[nodiscard]] std::string days_remark(std::uint64_t seconds);
/// Such as `a whole number of seconds from 0 to 1209600 (14 days)`.
[[nodiscard]] std::string allowed_seconds(std::uint64_t low, std::uint64_t high);
/// For a setting that is a rate, a clause with its unit and the setting of its period. Otherwise empty.
[[nodiscard]] std::string rate_remark(std::string_view name);
/// Such as `an integer from 1 to 10`, followed by the rate_remark().
[[nodiscard]] std::string allowed_count(std::string_view name, std::uint64_t low, std::uint64_t high);

} // namespace burrow
