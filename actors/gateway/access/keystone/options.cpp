#include "actors/gateway/access/keystone/options.hpp"

#include "actors/gateway/api/http.hpp"

#include <algorithm>
#include <cctype>

namespace burrow::keystone {
namespace {

std::string normalized_role_name(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  std::string out{text};
  for (auto& c : out) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

/// A credential has one role, which never has a right that both lack. A reader who is also a producer cannot read.
identity::role stronger_role(identity::role a, identity::role b) {
  using enum identity::role;
  const auto has = [&](identity::role wanted) { return a == wanted || b == wanted; };
  if (has(owner)) return owner;
  if (has(worker) || (has(producer) && has(consumer))) return worker;
  if (has(consumer)) return consumer;
  return has(producer) ? producer : reader;
}

} // namespace

result<role_map> role_map::parse(std::string_view text) {
  role_map out;
  for (std::size_t begin = 0; begin <= text.size();) {
    const auto entry = text.substr(begin, text.find(',', begin) - begin);
    begin += entry.size() + 1;
    const auto colon = entry.rfind(':'); // Keystone's names may contain colons
    const auto name = colon == std::string_view::npos ? std::string{} : normalized_role_name(entry.substr(0, colon));
    if (name.empty()) return error{errc::config_invalid, "must be a list such as member:owner, reader:reader"};
    const auto role = identity::role_of(normalized_role_name(entry.substr(colon + 1)));
    if (!role || is_of_service(*role))
      return error{errc::config_invalid,
                   "a role can map only to reader, producer, consumer, worker or owner; for operators set "
                   "keystone.operators"};
    if (!out.roles_.emplace(name, *role).second) return error{errc::config_invalid, "a Keystone role is listed twice"};
  }
  return out;
}

std::optional<identity::role> role_map::role_for(const std::vector<std::string>& names) const {
  std::optional<identity::role> out;
  for (const auto& name : names)
    if (const auto found = roles_.find(normalized_role_name(name)); found != roles_.end())
      out = stronger_role(out.value_or(found->second), found->second);
  return out;
}

bool has_admin_role(const std::vector<std::string>& names) {
  return std::ranges::any_of(names, [](const std::string& name) { return equal_ignoring_case(name, "admin"); });
}

bool is_id(std::string_view text) {
  constexpr std::size_t id_bytes_max = 64;
  return !text.empty() && text.size() <= id_bytes_max && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
}

} // namespace burrow::keystone
