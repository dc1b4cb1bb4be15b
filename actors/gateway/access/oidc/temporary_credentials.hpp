// Exchanges a token for temporary AWS credentials. The session token is a ticket that holds their secret and their key.
#pragma once

#include "actors/gateway/access/oidc/authenticator.hpp"

namespace burrow::oidc {

struct role_request {
  std::string account; ///< a tenant's name, number or alias
  std::string role;    ///< a key's label or id
  std::string session_name;
  duration lifetime{};
};

struct temporary_credentials {
  identity::refusal why = identity::refusal::unmatched; ///< the other members are set only if this is none
  std::string access_id{}, secret{}, session_token{};
  std::string arn{}, role_id{};
  instant expires{};
};

/// `token` is valid.
[[nodiscard]] temporary_credentials assume_role(const authenticator& tokens, const verification& token,
                                                const role_request& request, const http_request& http);

} // namespace burrow::oidc
