// Checks the settings webhooks.*.
#pragma once

#include "node/base/settings/settings.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

/// The key of each wrong setting, and what is wrong with it.
[[nodiscard]] std::vector<std::pair<std::string_view, std::string>> webhook_mistakes(const settings& s);

} // namespace burrow
