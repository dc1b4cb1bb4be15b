// Paths and names of the API (native.md sections 2.1 and 2.2): what a name may be.
#pragma once

#include "actors/text/percent.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// Why `name` (decoded) may not name an account, queue or message; empty if it may.
[[nodiscard]] std::string_view name_problem(std::string_view name);

/// The segments of a path behind its first slash, not decoded. "/" has one, empty.
[[nodiscard]] std::vector<std::string_view> path_segments(std::string_view path);

} // namespace burrow
