#include "actors/webhooks/rules/signature.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/hmac.hpp"

namespace burrow::webhooks {
namespace {

constexpr std::string_view secret_prefix = "whsec_";

} // namespace

std::string secret_text(std::string_view key) {
  std::string out{secret_prefix};
  base64_append(out, key);
  return out;
}

std::optional<std::string> parse_secret(std::string_view text) {
  if (!text.starts_with(secret_prefix)) return std::nullopt;
  auto key = base64_decoded(text.substr(secret_prefix.size()));
  if (!key || key->size() < key_bytes_min || key->size() > key_bytes_max) return std::nullopt;
  return key;
}

std::string signature_header(std::span<const std::string> keys, std::string_view id, std::int64_t unix_seconds,
                             std::string_view body) {
  std::string content{id};
  content.append(".").append(std::to_string(unix_seconds)).append(".").append(body);
  std::string out;
  for (const auto& key : keys) {
    const auto sum = hmac_sha256{key}.of(content);
    out += out.empty() ? "v1," : " v1,";
    base64_append(out, {reinterpret_cast<const char*>(sum.data()), sum.size()});
  }
  return out;
}

} // namespace burrow::webhooks
