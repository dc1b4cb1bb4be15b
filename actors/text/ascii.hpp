// Compares text without regard to the case of ASCII letters.
#pragma once

#include <string_view>

namespace burrow {

/// `lower` is given in lower case; ASCII only.
[[nodiscard]] bool equal_ignoring_case(std::string_view text, std::string_view lower);
[[nodiscard]] bool begins_ignoring_case(std::string_view text, std::string_view lower);

} // namespace burrow
