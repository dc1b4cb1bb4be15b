// How a browser stays signed in: a cookie that holds id and secret of a key, sealed for this cluster. So it is good at
// every node and ends with its key. Nodes keep nothing of it until it is signed out (ended_sessions.hpp).
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/identity/secret_keys.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow {

inline constexpr duration session_time = std::chrono::hours(12);

struct session {
  std::string id, secret;
  instant until;
  std::uint32_t serial = 0; ///< set by open_session(), never to 0: tells sessions of one key and one second apart
};
/// The value of the cookie; empty if this node has nothing to seal with. `nonce`: secret_nonce_bytes of chance.
[[nodiscard]] std::string seal_session(const secret_keys& keys, const hash128& cluster, const session& what,
                                       std::string_view nonce);
/// Nothing: it is none, of another cluster, or over. A restored cluster has the keys of the old one, and another id.
[[nodiscard]] std::optional<session> open_session(const secret_keys& keys, const hash128& cluster,
                                                  std::string_view value, instant now);

/// What came with a request of a page of the same origin; empty: nothing.
[[nodiscard]] std::string_view session_cookie(const http_request& head);
/// Set-Cookie, for whoever sent `head`; an empty value takes it away.
[[nodiscard]] std::string session_field(std::string_view value, const http_request& head);

} // namespace burrow
