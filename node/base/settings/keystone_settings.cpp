#include "node/base/settings/keystone_settings.hpp"

#include "actors/common/text_file.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

std::string_view keystone_base_url(const settings& s) {
  std::string_view url = s.keystone_url;
  while (url.ends_with('/')) url.remove_suffix(1);
  return url;
}

/// Empty if the URL is valid. The URL is not quoted, because a wrong one may contain a password.
std::string keystone_url_problem(std::string_view url) {
  const bool https = url.starts_with("https://");
  const bool plain = std::ranges::all_of(url, [](char c) { return c > 0x20 && c < 0x7F; }) &&
                     url.find_first_of("@?#\"\\") == std::string_view::npos;
  const auto rest = url.substr(https ? 8 : url.starts_with("http://") ? 7 : url.size());
  const auto authority = rest.substr(0, rest.find('/'));
  const bool has_port = authority.find(':') != std::string_view::npos && !authority.ends_with(']');
  const auto address = parse_endpoint(std::string{authority} + (has_port ? "" : ":443"));
  if (!plain || !address || !rest.ends_with("/v3"))
    return "must be the URL of Keystone's v3 API, such as https://keystone.example.com:5000/v3";
  if (!https && !is_loopback(address->host))
    return "must use https:// unless Keystone is on loopback, because tokens and the password are sent to it";
  return {};
}

} // namespace

std::vector<std::pair<std::string_view, std::string>> keystone_mistakes(const settings& s) {
  std::vector<std::pair<std::string_view, std::string>> out;
  if (!uses_keystone(s)) return out;
  if (auto why = keystone_url_problem(keystone_base_url(s)); !why.empty())
    out.emplace_back("keystone.url", std::move(why));
  for (const auto& [key, value] :
       {std::pair{"keystone.user", &s.keystone_user}, std::pair{"keystone.project", &s.keystone_project},
        std::pair{"keystone.domain", &s.keystone_domain},
        std::pair{"keystone.password_file", &s.keystone_password_file}})
    if (value->empty()) out.emplace_back(key, fmt::format("is required with auth = {}", s.auth));
  if (const auto roles = keystone::role_map::parse(s.keystone_roles); !roles)
    out.emplace_back("keystone.roles", roles.error().context);
  // Names are not unique across domains, so any domain's admin could create a project with a given name.
  const auto& operators = s.keystone_operators;
  if (!operators.empty() && (!keystone::is_id(operators) || operators.size() < 32))
    out.emplace_back(
        "keystone.operators",
        fmt::format("must be the id of a project, not \"{}\"; see openstack project list", one_line(operators, 64)));
  return out;
}

keystone::options keystone_options_of(const settings& s) {
  return {.url = std::string{keystone_base_url(s)},
          .user = s.keystone_user,
          .project = s.keystone_project,
          .domain_id = s.keystone_domain,
          .roles = keystone::role_map::parse(s.keystone_roles).value(),
          .operators_project_id = s.keystone_operators,
          .cache = std::chrono::seconds(s.keystone_cache),
          .stale = std::chrono::seconds(s.keystone_stale),
          .ec2 = s.keystone_ec2};
}

result<std::string> read_keystone_password(const std::string& file) {
  auto text = read_text_file(file);
  if (!text) return error{errc::config_invalid, "keystone.password_file: " + text.error().context};
  while (text->ends_with('\n')) text->pop_back();
  if (text->empty()) return error{errc::config_invalid, fmt::format("keystone.password_file: {} is empty", file)};
  return text;
}

} // namespace burrow
