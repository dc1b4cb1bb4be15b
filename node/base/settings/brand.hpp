// How the dashboard looks at this service: what the settings `dashboard.*` say.
#pragma once

#include "cluster/base/result.hpp"
#include "node/base/settings/settings.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

/// The same colour for both schemes, as `#rrggbb`; empty: the dashboard's own.
struct accent_colours {
  std::string light, dark;
};
/// Of `#0b6e4f`, also without the sign, which begins a comment in a settings file. Errors: config_invalid, also where
/// the colour is too pale to be read.
[[nodiscard]] result<accent_colours> read_accent(std::string_view text);

/// Of `NAME=https://ADDRESS, ...`. Errors: config_invalid.
using named_links = std::vector<std::pair<std::string, std::string>>;
[[nodiscard]] result<named_links> read_links(std::string_view text);

/// Content of the file that is to be the logo; empty without one. Errors: config_invalid, if it is none.
[[nodiscard]] result<std::string> read_logo(const std::string& path);

/// All of them but the logo, for the dashboard's script and whoever has pages of their own.
[[nodiscard]] result<nlohmann::ordered_json> brand_json(const settings& s, bool of_accounts);

/// What is wrong with the settings of the dashboard: which one, and why. The logo is read later.
[[nodiscard]] std::vector<std::pair<std::string_view, std::string>> dashboard_mistakes(const settings& s);

} // namespace burrow
