// Who sends a request, and whether they may. Decided by the table alone, before anything is looked up: so the answer is
// the same, in the same time, whether the account or queue that is named exists or not.
#pragma once

#include "cluster/identity/table.hpp"

namespace burrow::identity {

/// Why somebody is turned away. Metrics and the log count by it.
enum class refusal : std::uint8_t {
  none,
  missing,   ///< no credential was sent
  malformed, ///< what was sent is none
  unknown,   ///< nobody has this id, or its secret is another: told alike
  disabled,
  restored, ///< off since a backup was restored
  expired,
  suspended,
  forbidden,   ///< a good one, which may not do this
  stale,       ///< this node may not know what has changed
  exposed,     ///< a token stands in the path or query
  ownerless,   ///< an operator inserts into an account that no tenant has
  certificate, ///< it is good, but belongs to no key
  bodies,      ///< an operator asks for bodies of messages, and is kept from them
  token,       ///< Keystone rejects the token or signature, or only Keystone's are accepted
  unscoped,    ///< a valid Keystone token that is not scoped to a project
  roleless,    ///< a valid Keystone token without a role in keystone.roles
  keystone,    ///< Keystone has not validated the token and is unavailable
  jwt,         ///< an invalid OpenID Connect token
  lapsed,      ///< such a token, or what was obtained with it, has expired
  unmatched,   ///< a valid one that matches no key
  issuer,      ///< the issuer's signing keys are unavailable
};
inline constexpr std::size_t refusals = static_cast<std::size_t>(refusal::issuer) + 1;
/// For metrics.
[[nodiscard]] std::string_view to_string(refusal r);

/// What a request is about to do.
struct demand {
  right need = right::known;
  std::string account; ///< empty: of the service, or the credential's own
  std::string queue;   ///< empty: the account itself
  bool of_all = false; ///< it does something to all queues of the account, whatever they are called
};

struct verdict {
  refusal why = refusal::none;
  table::credential_ptr who; ///< null unless id and secret are right
};
/// `secret` is the hash of what was sent; it is compared whoever the id belongs to.
[[nodiscard]] verdict identify(const table& all, std::string_view id, const secret_hash& secret, instant now);
/// By a certificate that was checked: `id` is that of the one key which may have its subject.
[[nodiscard]] verdict identify_certificate(const table& all, std::string_view id, std::string_view subject,
                                           instant now);
/// Whether a credential that was good is so still.
[[nodiscard]] refusal judge(const table& all, const credential& who, instant now);
[[nodiscard]] refusal allows(const table& all, const credential& who, const demand& what);

} // namespace burrow::identity
