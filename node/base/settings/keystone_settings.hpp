// The Keystone settings: their validation, and their translation for the gateway.
#pragma once

#include "actors/gateway/access/keystone/options.hpp"
#include "node/base/settings/settings.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

[[nodiscard]] inline bool uses_keystone(const settings& s) {
  return s.auth == "keystone" || s.auth == "keys,keystone" || s.auth == "keys,keystone,oidc";
}

/// The keys of invalid settings, each with its reason. Empty unless uses_keystone().
[[nodiscard]] std::vector<std::pair<std::string_view, std::string>> keystone_mistakes(const settings& s);
/// `s` has no keystone_mistakes().
[[nodiscard]] keystone::options keystone_options_of(const settings& s);
/// Errors: config_invalid, if the file is unreadable or empty.
[[nodiscard]] result<std::string> read_keystone_password(const std::string& file);

} // namespace burrow
