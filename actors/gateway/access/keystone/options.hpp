// The Keystone settings in parsed form, and the rule that turns Keystone's roles into Burrow's.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/identity/credential.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::keystone {

class role_map {
 public:
  /// Parses `admin:owner, reader:reader`. Errors: config_invalid.
  [[nodiscard]] static result<role_map> parse(std::string_view text);
  /// The strongest role that one of `names` maps to. Nothing if none of them is mapped.
  [[nodiscard]] std::optional<identity::role> role_for(const std::vector<std::string>& names) const;

 private:
  std::map<std::string, identity::role> roles_; ///< by name in lower case, because Keystone ignores case
};

/// Whether `names` has the role that makes an operator in the project keystone.operators.
[[nodiscard]] bool has_admin_role(const std::vector<std::string>& names);

/// Whether `text` has the form of a Keystone id: 1 to 64 letters, digits, dashes and underscores.
[[nodiscard]] bool is_id(std::string_view text);

struct options {
  std::string url;                      ///< ends with /v3
  std::string user, project, domain_id; ///< of Burrow's own service user
  role_map roles;
  std::string operators_project_id; ///< empty: no token is an operator's
  duration cache{300'000};          ///< after a confirmation, when a request must wait for the next one
  duration stale{1'800'000};        ///< after a confirmation, how long it counts while Keystone is unavailable
  bool ec2 = false;
};

} // namespace burrow::keystone
