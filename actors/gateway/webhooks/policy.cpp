#include "actors/gateway/webhooks/policy.hpp"

#include "actors/gateway/webhooks/signature.hpp"
#include "actors/gateway/webhooks/target.hpp"
#include "actors/identity/secret_keys.hpp"

#include <fmt/format.h>
#include <openssl/rand.h>

namespace burrow::webhooks {
namespace {

std::string secure_random(std::size_t size) {
  std::string out(size, '\0');
  const int filled = RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(size));
  BURROW_ASSERT(filled == 1);
  return out;
}

/// It does not name the tenant, so that a tenant that is restored under another name keeps its secrets.
constexpr std::string_view secret_binding = "burrow webhook secret";

} // namespace

policy::policy(policy_options options)
    : options_(std::move(options)) {
  if (options_.keys) return;
  options_.keys = std::make_shared<const secret_keys>(std::vector{secret_key{0, secure_random(secret_key_bytes)}});
}

std::shared_ptr<const policy> policy::standard() {
  static const auto shared = std::make_shared<const policy>(policy_options{});
  return shared;
}

result<void> policy::check_url(std::string_view url) const {
  const auto target = parse_http_url(url);
  if (!target) return target.error();
  if (options_.guard.allows_nothing())
    return error{errc::invalid_parameter, "Webhooks are disabled on this server (webhooks.allow = none)."};
  return target->address ? check_address(*target->address, target->port) : result<void>{};
}

result<void> policy::check_mailto(std::string_view url) const {
  if (options_.mail_url.empty())
    return error{errc::invalid_parameter, "This server has no mail relay (webhooks.mail_url), so mailto is disabled."};
  const auto target = parse_mailto(url);
  return target ? result<void>{} : result<void>{target.error()};
}

result<void> policy::check_address(const ip_address& address, std::uint16_t port) const {
  if (!options_.guard.allows(address))
    return error{errc::invalid_parameter,
                 "The server's setting webhooks.allow does not allow the address of the URL's host."};
  if (options_.is_listener && options_.is_listener(address, port))
    return error{errc::invalid_parameter,
                 "The URL points to a listener of this cluster, which webhooks.allow cannot allow. To copy messages to "
                 "another queue, subscribe that queue."};
  return {};
}

new_secret policy::seal(std::string_view key) const {
  return {secret_text(key), options_.keys->seal_bound(secret_binding, key, secure_random(secret_nonce_bytes))};
}

new_secret policy::create_secret() const { return seal(secure_random(key_bytes)); }

result<new_secret> policy::import_secret(std::string_view text) const {
  if (const auto key = parse_secret(text)) return seal(*key);
  return error{errc::invalid_parameter, fmt::format("A secret must be whsec_ followed by {} to {} bytes in base64.",
                                                    key_bytes_min, key_bytes_max)};
}

std::optional<std::string> policy::open_secret(const std::string& sealed) const {
  return options_.keys->open_bound(secret_binding, sealed);
}

} // namespace burrow::webhooks
