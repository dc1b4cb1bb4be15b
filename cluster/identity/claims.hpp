// Keys that trust the tokens of an OpenID Connect issuer. Such a key has conditions of the form NAME=VALUE. The claims
// of a token are flattened to facts of the same form, so matching is a comparison of strings.
#pragma once

#include "cluster/identity/access.hpp"

#include <span>

namespace burrow::identity {

inline constexpr std::size_t conditions_max = 8, condition_bytes_max = 384, issuer_name_bytes_max = 32;

using key_list = std::vector<table::credential_ptr>;

/// Letters, digits, `-` and `_`.
[[nodiscard]] bool is_issuer_name(std::string_view text);
/// NAME=VALUE, where NAME is a top-level claim or a JSON Pointer, and neither part is empty.
[[nodiscard]] bool is_condition(std::string_view text);
/// One step of a JSON Pointer (RFC 6901), with its leading slash.
[[nodiscard]] std::string pointer_step(std::string_view name);
/// The fact that satisfies a valid condition: its name as a JSON Pointer, `=`, and its value.
[[nodiscard]] std::string fact_of(std::string_view condition);

/// The keys of `issuer` whose conditions are all among the sorted `facts`, even disabled ones. They are ordered by
/// preference: the strongest role, then no patterns, then the lowest id.
[[nodiscard]] key_list matching_keys(const table& all, std::string_view issuer, std::span<const std::string> facts);
/// Copies of `keys` that name their holder.
[[nodiscard]] key_list held_by(key_list keys, const std::shared_ptr<const token_holder>& holder);
/// The first of `keys` that allows the request, or else the one that best explains the refusal. `keys` is not empty.
/// The admin listener prefers operator and monitor keys, and other listeners prefer those of tenants.
[[nodiscard]] const table::credential_ptr& choose_key(const table& all, const key_list& keys, const demand& request,
                                                      bool on_admin_listener, instant now);

} // namespace burrow::identity
