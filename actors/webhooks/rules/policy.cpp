#include "actors/webhooks/rules/policy.hpp"

#include "actors/text/base64.hpp"
#include "actors/webhooks/rules/signature.hpp"
#include "actors/webhooks/rules/target.hpp"
#include "actors/identity/secret_keys.hpp"
#include "cluster/base/bytes.hpp"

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
constexpr std::string_view headers_binding = "burrow webhook headers";
constexpr std::string_view token_binding = "burrow sns token";

/// A sealed value starts with the number of its key.
bool has_older_key(const secret_keys& keys, std::string_view sealed) {
  return !sealed.empty() && !keys.all().empty() && byte_reader(sealed).varint() != keys.all().back().number;
}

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
  // The proxy resolves names, so this is the only name that can be judged.
  if (options_.uses_proxy && target->is_localhost)
    return check_address(parse_ip_address("127.0.0.1").value(), target->port);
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

std::string policy::seal_token(std::string_view token) const {
  std::string text;
  base64url_append(text, options_.keys->seal_bound(token_binding, token, secure_random(secret_nonce_bytes)));
  return text;
}

std::optional<std::string> policy::open_token(std::string_view sealed) const {
  return options_.keys->open_bound(token_binding, base64url_decoded(sealed).value_or(""));
}

void policy::seal_headers(queue::subscription_options& options) const {
  if (options.headers.empty() || !options.controls.sealed_headers.empty()) return;
  std::string values;
  byte_writer out(values);
  for (const auto& header : options.headers) out.sized(header.second);
  auto sealed = options_.keys->seal_bound(headers_binding, values, secure_random(secret_nonce_bytes));
  if (sealed.empty()) return;
  options.controls.sealed_headers = std::move(sealed);
  for (auto& header : options.headers) header.second.clear();
}

bool policy::open_headers(queue::subscription_options& options) const {
  if (options.controls.sealed_headers.empty()) return true;
  const auto values = options_.keys->open_bound(headers_binding, options.controls.sealed_headers);
  if (!values) return false;
  byte_reader in(*values);
  for (auto& header : options.headers) header.second = in.sized();
  options.controls.sealed_headers.clear();
  return true;
}

policy::resealing policy::reseal(const queue::subscription_view& view, instant now) const {
  const auto& record = view.record;
  resealing out;
  const auto renewed = [&](const std::string& sealed) {
    if (sealed.empty()) return sealed;
    const auto key = open_secret(sealed);
    if (key && !has_older_key(*options_.keys, sealed)) return sealed;
    ++(key ? out.changed : out.locked);
    return key ? seal(*key).sealed : sealed;
  };
  const bool previous_signs = !record.previous_secret.empty() && record.previous_secret_expires > now;
  queue::subscribe command{.action = queue::subscribe_action::change, .id = record.id, .if_revision = view.revision};
  command.secret = renewed(record.secret);
  std::string previous = previous_signs ? record.previous_secret : std::string();
  // Deliveries skip a previous secret whose key is lost, and it expires by itself.
  if (previous_signs && open_secret(previous)) previous = renewed(previous);
  command.resealed_previous_secret = previous;
  const std::string& sealed = record.options.controls.sealed_headers;
  auto options = record.options;
  const bool is_open = open_headers(options);
  if (!options.headers.empty() && (!is_open || sealed.empty() || has_older_key(*options_.keys, sealed))) {
    ++(is_open ? out.changed : out.locked);
    seal_headers(options);
    if (is_open) command.options = std::move(options);
  }
  if (out.changed > 0) out.command = std::move(command);
  return out;
}

} // namespace burrow::webhooks
