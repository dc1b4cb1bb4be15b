// The access rules of an application credential, matched as keystonemiddleware does. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace burrow::keystone {

/// The type of Burrow's entry in the catalog. Rules for other services allow nothing here.
inline constexpr std::string_view service_type = "messaging";

struct access_rule {
  std::string method;
  std::string path; ///< `*` and `{name}` match one or more characters of a segment, and `**` matches anything
};

/// Whether one of the rules allows the request. `path` is as it was sent. The work is limited: rules that are too
/// expensive to match allow nothing.
[[nodiscard]] bool allows(const std::vector<access_rule>& rules, std::string_view method, std::string_view path);

} // namespace burrow::keystone
