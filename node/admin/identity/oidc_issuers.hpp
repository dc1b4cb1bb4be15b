// The file that the setting oidc.issuers names: a YAML or JSON list of issuers.
#pragma once

#include "actors/gateway/access/oidc/issuer.hpp"

#include <functional>

namespace burrow {

using path_filter = std::function<bool(const std::string&)>;

/// No I/O. Error: config_invalid, with the entry and field.
[[nodiscard]] result<std::vector<oidc::issuer_config>> parse_oidc_issuers(std::string_view text);
/// Also checks that the files which the entries name can be read, except those for which `skips` returns true.
[[nodiscard]] result<std::vector<oidc::issuer_config>> read_oidc_issuers(const std::string& path,
                                                                         const path_filter& skips = {});

} // namespace burrow
