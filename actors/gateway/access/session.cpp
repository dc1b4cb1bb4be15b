#include "actors/gateway/access/session.hpp"

#include "actors/text/base64.hpp"

#include <charconv>

namespace burrow {
namespace {

/// Browsers accept a __Secure- or __Host- cookie only over TLS, and the latter only for the whole of one host. All
/// ports of a host share their cookies, so the operators' and the accounts' have different names.
std::string cookie_name(const http_request& head) {
  std::string out;
  if (head.is_public_https()) out = head.forwarded.prefix.empty() ? "__Host-" : "__Secure-";
  return out + (head.admin ? "burrow" : "burrow-account");
}

/// What is sealed for a session opens for nothing else.
identity::credential binding_of(const hash128& cluster, std::string_view id, std::int64_t until_s) {
  identity::credential out;
  out.id = "session in " + std::to_string(cluster.high) + "." + std::to_string(cluster.low) + " until " +
           std::to_string(until_s) + " of " + std::string(id);
  return out;
}

} // namespace

std::string seal_session(const secret_keys& keys, const hash128& cluster, const session& what, std::string_view nonce) {
  const auto until_s = what.until.ms / 1000;
  const auto sealed = keys.seal(binding_of(cluster, what.id, until_s), what.secret, nonce);
  if (sealed.empty()) return {};
  std::string out = std::to_string(until_s) + "." + what.id + ".";
  base64url_append(out, sealed);
  return out;
}

std::optional<session> open_session(const secret_keys& keys, const hash128& cluster, std::string_view value,
                                    instant now) {
  std::int64_t until_s = 0;
  const auto [end, wrong] = std::from_chars(value.data(), value.data() + value.size(), until_s);
  value.remove_prefix(static_cast<std::size_t>(end - value.data()));
  const auto last = value.rfind('.');
  if (wrong != std::errc{} || !value.starts_with('.') || last == 0) return std::nullopt;
  if (until_s <= now.ms / 1000) return std::nullopt;
  const auto id = value.substr(1, last - 1);
  auto sealed = base64url_decoded(value.substr(last + 1));
  if (!sealed) return std::nullopt;
  const auto serial = static_cast<std::uint32_t>(hash_of(*sealed).low) | 1U;
  auto key = binding_of(cluster, id, until_s);
  key.sealed = std::move(*sealed);
  auto secret = keys.open(key);
  if (!secret) return std::nullopt;
  return session{std::string(id), std::move(*secret), {until_s * 1000}, serial};
}

std::string_view session_cookie(const http_request& head) { return cookie_named(head, cookie_name(head)); }

std::string_view cookie_named(const http_request& head, std::string_view name) {
  // Ports of one host are one site to a browser, so SameSite alone lets the pages of others there bring it.
  const auto site = head.field("sec-fetch-site");
  if (!site.empty() && site != "same-origin" && site != "none") return {};
  std::string_view found;
  head.each_line("cookie", [&](std::string_view list) {
    while (!list.empty()) {
      auto one = list.substr(0, list.find(';'));
      list.remove_prefix(std::min(list.size(), one.size() + 1));
      while (one.starts_with(' ')) one.remove_prefix(1);
      // Browsers list the cookie with the longest path first. Later ones belong to clusters higher up in the path.
      if (found.empty() && one.starts_with(name) && one.substr(name.size()).starts_with('='))
        found = one.substr(name.size() + 1);
    }
  });
  return found;
}

cookie_scope::cookie_scope(const http_request& head)
    : name_(cookie_name(head))
    , prefix_(head.forwarded.prefix)
    , is_secure_(head.is_public_https()) {}

std::string cookie_scope::field(std::string name, std::string_view value, duration lifetime) const {
  auto out = std::move(name);
  out.append("=").append(value).append("; Path=").append(prefix_);
  out += "/; HttpOnly; SameSite=Strict; Max-Age=";
  out += value.empty() ? "0" : std::to_string(lifetime.count() / 1000);
  return is_secure_ ? out + "; Secure" : out;
}

std::string session_field(std::string_view value, const http_request& head) {
  const cookie_scope scope{head};
  return scope.field(scope.session_name(), value, session_time);
}

} // namespace burrow
