// The file that the setting oidc.issuers names: a YAML or JSON list of issuers.
#pragma once

#include "actors/gateway/access/oidc/issuer.hpp"

namespace burrow {

/// No I/O. Error: config_invalid, with the entry and field.
[[nodiscard]] result<std::vector<oidc::issuer_config>> parse_oidc_issuers(std::string_view text);
/// Also checks that the files which the entries name can be read.
[[nodiscard]] result<std::vector<oidc::issuer_config>> read_oidc_issuers(const std::string& path);

} // namespace burrow
