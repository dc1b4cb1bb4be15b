// /admin/v1/session: the cookie by which a browser need not send its key each time.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/identity/secret_keys.hpp"

#include <memory>
#include <string>

namespace burrow {

/// Set-Cookie for whoever begins or ends a session; empty for others, and without identity (`keys` is null). That the
/// key which came with the request is good has been found before.
[[nodiscard]] std::string session_cookie_for(const http_request& request, const hash128& cluster,
                                             const std::shared_ptr<const secret_keys>& keys);

} // namespace burrow
