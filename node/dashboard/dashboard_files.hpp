// The dashboard inside the program: what build.sh makes of this folder, taken in by the assembler.
#pragma once

#include "actors/gateway/server/pages.hpp"
#include "node/base/settings/settings.hpp"

#include <vector>

namespace burrow {

/// With the brand that the settings give it; for the people of accounts, or for operators. Errors: config_invalid.
[[nodiscard]] result<std::vector<page_file>> dashboard_files(const settings& with, bool of_accounts);

} // namespace burrow
