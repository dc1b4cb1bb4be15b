#include "cluster/identity/claims.hpp"

#include <algorithm>
#include <tuple>

namespace burrow::identity {
namespace {

auto preference_of(const table::credential_ptr& key) {
  constexpr std::array strongest_first{role::operator_, role::owner,  role::worker, role::consumer,
                                       role::producer,  role::reader, role::monitor};
  const auto rank = std::ranges::find(strongest_first, key->role) - strongest_first.begin();
  return std::tuple{rank, !key->queues.empty(), std::string_view{key->id}};
}

bool has_valid_escapes(std::string_view pointer) {
  for (auto at = pointer.find('~'); at != std::string_view::npos; at = pointer.find('~', at + 1))
    if (pointer.substr(at, 2) != "~0" && pointer.substr(at, 2) != "~1") return false;
  return true;
}

} // namespace

bool is_issuer_name(std::string_view text) {
  constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  return !text.empty() && text.size() <= issuer_name_bytes_max &&
         text.find_first_not_of(alphabet) == std::string_view::npos;
}

bool is_condition(std::string_view text) {
  const auto equals = text.find('=');
  if (equals == 0 || equals == std::string_view::npos || equals + 1 == text.size()) return false;
  if (text.starts_with('/') && !has_valid_escapes(text.substr(0, equals))) return false;
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; };
  return fact_of(text).size() <= condition_bytes_max && std::ranges::none_of(text, is_control);
}

std::string pointer_step(std::string_view name) {
  std::string step = "/";
  for (const char c : name) {
    if (c == '~' || c == '/')
      step += c == '~' ? "~0" : "~1";
    else
      step += c;
  }
  return step;
}

std::string fact_of(std::string_view condition) {
  if (condition.starts_with('/')) return std::string{condition};
  const auto name = condition.substr(0, condition.find('='));
  return pointer_step(name).append(condition.substr(name.size()));
}

key_list matching_keys(const table& all, std::string_view issuer, std::span<const std::string> facts) {
  const auto holds = [&](const std::string& condition) {
    return std::ranges::binary_search(facts, fact_of(condition));
  };
  key_list keys;
  for (const auto& fact : facts) {
    for (auto& key : all.with_first_fact(issuer, fact)) {
      const bool has_owner = is_of_service(key->role) || all.tenant_of(key->tenant) != nullptr;
      if (has_owner && std::ranges::all_of(key->claims, holds)) keys.push_back(std::move(key));
    }
  }
  std::ranges::sort(keys, {}, preference_of);
  return keys;
}

key_list held_by(key_list keys, const std::shared_ptr<const token_holder>& holder) {
  for (auto& key : keys) {
    auto copy = std::make_shared<credential>(*key);
    copy->holder = holder;
    key = std::move(copy);
  }
  return keys;
}

const table::credential_ptr& choose_key(const table& all, const key_list& keys, const demand& request,
                                        bool on_admin_listener, instant now) {
  return *std::ranges::max_element(keys, {}, [&](const table::credential_ptr& key) {
    const auto current = all.find(key->id);
    const bool is_usable = current && judge(all, *current, now) == refusal::none;
    const bool is_allowed = allows(all, *key, request) == refusal::none;
    const bool lists_all = request.need == right::read && request.queue.empty() && key->queues.empty();
    return std::tuple{is_usable && is_allowed, is_usable, is_allowed, is_of_service(key->role) == on_admin_listener,
                      lists_all};
  });
}

} // namespace burrow::identity
