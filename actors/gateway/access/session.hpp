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

/// The names and attributes of the cookies for one listener, as a client sees it.
class cookie_scope {
 public:
  cookie_scope() = default;
  explicit cookie_scope(const http_request& head);

  [[nodiscard]] const std::string& session_name() const { return name_; }
  /// For an OpenID Connect sign-in that is in progress.
  [[nodiscard]] std::string sign_in_name() const { return name_ + "-sign-in"; }
  /// The value of Set-Cookie. An empty `value` removes the cookie.
  [[nodiscard]] std::string field(std::string name, std::string_view value, duration lifetime) const;

 private:
  std::string name_, prefix_;
  bool is_secure_ = false;
};

/// Empty if it is absent, or if a page of another origin has caused the request.
[[nodiscard]] std::string_view cookie_named(const http_request& head, std::string_view name);
/// What came with a request of a page of the same origin; empty: nothing.
[[nodiscard]] std::string_view session_cookie(const http_request& head);
/// Set-Cookie, for whoever sent `head`; an empty value takes it away.
[[nodiscard]] std::string session_field(std::string_view value, const http_request& head);

} // namespace burrow
