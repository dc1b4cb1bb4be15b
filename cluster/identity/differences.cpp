#include "cluster/identity/differences.hpp"

#include <algorithm>

namespace burrow::identity {
namespace {

std::string described(const credential& key) {
  return "key " + key.id + (key.label.empty() ? "" : " (" + key.label + ")");
}

/// Empty: nothing that anybody would look for.
std::string change_of(const tenant& before, const tenant& after) {
  const auto who = "tenant " + after.name;
  if (before.number != after.number) return who + " was replaced";
  if (before.deleted != after.deleted) return who + " is being deleted";
  if (before.suspended != after.suspended) return who + (after.suspended ? " was suspended" : " was resumed");
  if (before.urls_revoked != after.urls_revoked) return who + " has revoked its pre-signed URLs";
  if (before.aliases != after.aliases) return who + " has new aliases";
  auto renamed = before;
  renamed.label = after.label;
  renamed.project_name = after.project_name;
  if (renamed != after) return who + " has new limits";
  return before.label == after.label ? "" : who + " has a new label";
}

std::string change_of(const credential& before, const credential& after) {
  const auto who = described(after);
  if (before.disabled != after.disabled) return who + (after.disabled ? " was disabled" : " was enabled");
  if (before.restored != after.restored) return who + (after.restored ? " was disabled by a restore" : " was enabled");
  return before.expires != after.expires ? who + " has a new expiry time" : "";
}

template <class Item, class Name, class Describe>
void compare(const std::vector<Item>& before, const std::vector<Item>& after, Name name, Describe describe,
             std::vector<std::string>& out) {
  for (const auto& one : after) {
    const auto old = std::ranges::find(before, one.*name, name);
    auto text = old == before.end() ? describe(one) + " was created" : change_of(*old, one);
    if (!text.empty()) out.push_back(std::move(text));
  }
  for (const auto& one : before)
    if (std::ranges::find(after, one.*name, name) == after.end()) out.push_back(describe(one) + " was deleted");
}

} // namespace

std::vector<std::string> differences(const page& before, const page& after) {
  std::vector<std::string> out;
  compare(
      before.tenants, after.tenants, &tenant::name, [](const tenant& x) { return "tenant " + x.name; }, out);
  compare(before.credentials, after.credentials, &credential::id, described, out);
  if (out.size() > differences_max) out = {std::to_string(out.size()) + " tenants and keys were changed at once"};
  return out;
}

} // namespace burrow::identity
