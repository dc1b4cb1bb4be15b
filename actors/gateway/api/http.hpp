// Plain requests and answers, as the dialects and the admin routes see them: no socket, no actor, no library.
#pragma once

#include "actors/text/ascii.hpp"
#include "cluster/base/time.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {
namespace identity {
struct credential;
}

enum class http_method : std::uint8_t { get, head, put, post, patch, delete_, options, other };

/// Methods that change nothing (RFC 9110 section 9.2.1).
[[nodiscard]] constexpr bool is_safe(http_method m) {
  return m == http_method::get || m == http_method::head || m == http_method::options;
}

/// What a client showed in its TLS handshake, where it was found good.
struct client_certificate {
  std::string subject, id;  ///< and of the key that it would belong to
  std::int64_t until_s = 0; ///< since 1970
};

/// How the client addressed a request, according to a trusted proxy. Empty fields: the proxy did not say.
struct forwarded_url {
  std::optional<bool> https;
  std::string host;   ///< with a port if it has one
  std::string prefix; ///< what the proxy removed from the path: starts with a slash, and does not end with one
};

/// A whole request. Views point into the connection's arena and live until the answer is made; `body` is owned.
struct http_request {
  http_method method = http_method::get;
  std::string_view method_text;
  std::string_view target; ///< as sent
  std::string_view path;   ///< of the target, not decoded
  std::string_view query;  ///< of the target, not decoded, without '?'
  std::string_view host;   ///< whom it is for, with a port if one is named: from the target, else from Host
  std::vector<std::pair<std::string_view, std::string_view>> fields; ///< names as sent, in order
  std::string body;
  bool admin = false;           ///< came in on the admin listener
  bool serves_dashboard = true; ///< the listener serves the dashboard and the views of accounts
  bool tls = false;
  instant received;                                ///< by the wall clock
  bool loopback = false;                           ///< came in on a listener that only this machine reaches
  bool near = false;                               ///< came from this machine, by an address of its own
  std::string_view client;                         ///< the address it came from, without the port
  const client_certificate* certificate = nullptr; ///< null: none was shown
  std::string who; ///< on the admin listener, and for `viewer`: whose credential it brought; empty: nobody was asked
  std::string tenant, account; ///< whose key signed it, and the tenant's number; empty: nobody was asked
  /// The key of a request below /admin/; on a public listener it belongs to `tenant`. Null: none, or operator.key.
  std::shared_ptr<const identity::credential> viewer;
  std::string request_id;
  forwarded_url forwarded;
  bool is_over_rate = false;                            ///< it was admitted only to settle, and must claim nothing
  std::shared_ptr<const identity::credential> signer{}; ///< the key and its holder, if temporary credentials signed it
  /// For a view of a whole account with a token: all of its keys that allow the view, `viewer` among them.
  std::vector<std::shared_ptr<const identity::credential>> viewer_keys{};

  // The URL as the client sees it, for everything that a response says about this node.
  [[nodiscard]] bool is_public_https() const { return forwarded.https.value_or(tls); }
  [[nodiscard]] std::string_view public_host() const { return forwarded.host.empty() ? host : forwarded.host; }
  [[nodiscard]] std::string public_path() const { return std::string{forwarded.prefix}.append(path); }

  /// The first field of that name (case-insensitive, `lower` given in lower case); empty if absent.
  [[nodiscard]] std::string_view field(std::string_view lower) const;
  /// Calls each(value) for every line of that name: a list may come in several (RFC 9110 section 5.3).
  template <class Each>
  void each_line(std::string_view lower, Each each) const {
    for (const auto& [name, value] : fields) {
      if (equal_ignoring_case(name, lower)) each(value);
    }
  }
  [[nodiscard]] bool prefers(std::string_view preference) const {
    bool found = false;
    each_line("prefer", [&](std::string_view line) { found |= line.find(preference) != std::string_view::npos; });
    return found;
  }
};

/// An answer. Content-Length, Date, Connection and X-Request-Id are added by the connection.
struct http_response {
  int status = 200;
  std::vector<std::pair<std::string, std::string>> fields;
  std::string body;
  bool close = false;
  bool has_policy = false; ///< a page of our own, whose fields say what it may do
  /// The status for metrics, if a dialect must send a refusal of the client as a server error. 0: `status`.
  int refusal_status = 0;

  [[nodiscard]] int counted_status() const { return refusal_status != 0 ? refusal_status : status; }
};

} // namespace burrow
