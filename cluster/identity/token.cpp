#include "cluster/identity/token.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace burrow::identity {
namespace {

constexpr std::string_view letters32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr std::string_view letters62 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
constexpr std::size_t sum_letters = 6;

constexpr auto crc32_steps = [] {
  std::array<std::uint32_t, 256> out{};
  for (std::uint32_t i = 0; i < out.size(); ++i) {
    out[i] = i;
    for (int bit = 0; bit < 8; ++bit) out[i] = (out[i] >> 1) ^ ((out[i] & 1) != 0 ? 0xEDB88320U : 0U);
  }
  return out;
}();

/// CRC-32 as zlib and PNG have it. Every request with a long word in its address asks for one.
std::uint32_t crc32(std::string_view bytes) {
  std::uint32_t sum = ~std::uint32_t{0};
  for (const char c : bytes) sum = (sum >> 8) ^ crc32_steps[(sum ^ static_cast<unsigned char>(c)) & 0xFF];
  return ~sum;
}

std::string sum_of(std::string_view text) {
  std::string out(sum_letters, '0');
  auto sum = crc32(text);
  for (auto at = out.rbegin(); at != out.rend(); ++at, sum /= 62) *at = letters62[sum % 62];
  return out;
}

bool is_letter(char c) { return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z'); }
/// What an imported secret may have, too: as much as a bearer token may (RFC 6750 section 2.1).
bool is_of_secret(char c) { return is_letter(c) || std::string_view("-._~+/=").find(c) != std::string_view::npos; }

/// Where the id of a token in `text` begins whose `brw_` is at `from`, and where its secret does and ends; or nothing.
struct token_place {
  std::size_t id = 0, secret = 0, end = 0;
};
std::optional<token_place> token_at(std::string_view text, std::size_t from) {
  token_place out;
  const auto skip = [&](std::size_t at, bool (*fits)(char)) {
    while (at < text.size() && fits(text[at])) ++at;
    return at;
  };
  out.id = from + token_begin.size();
  const auto id_end = skip(out.id, is_letter);
  if (id_end - out.id < 16 || id_end == text.size() || text[id_end] != '_') return std::nullopt;
  out.secret = id_end + 1;
  out.end = skip(out.secret, is_of_secret);
  if (out.end - out.secret < 16) return std::nullopt; // a part of a secret is one, too
  return out;
}

/// Where a whole secret stands in `text`; or npos. Letters right before or behind it may belong to an escape (%5F).
std::size_t find_secret(std::string_view text) {
  for (std::size_t from = 0; from < text.size(); ++from) {
    auto end = from;
    while (end < text.size() && is_letter(text[end])) ++end;
    if (end - from >= secret_bytes && is_whole(text.substr(from, secret_bytes))) return from;
    if (end - from > secret_bytes && is_whole(text.substr(end - secret_bytes, secret_bytes))) return end - secret_bytes;
    from = end;
  }
  return text.npos;
}

void mask_web_tokens(std::string& text) {
  for (auto at = text.find(".eyJ"); at != std::string::npos; at = text.find(".eyJ", at + 1)) {
    auto end = at;
    while (end < text.size() && (is_letter(text[end]) || text[end] == '-' || text[end] == '_' || text[end] == '.'))
      ++end;
    text.replace(at, end - at, "...");
  }
}

} // namespace

std::string make_id(std::string_view chance) {
  std::string out = "BK";
  for (const char c : chance.substr(0, id_chance_bytes)) out += letters32[static_cast<unsigned char>(c) % 32];
  return out;
}

std::optional<std::string> make_secret(std::string_view chance) {
  std::string out;
  for (const char c : chance) {
    const auto byte = static_cast<unsigned char>(c);
    // Above 247 the first letters would be likelier than the others.
    if (byte < 248 && out.size() < secret_bytes - sum_letters) out += letters62[byte % 62];
  }
  if (out.size() < secret_bytes - sum_letters) return std::nullopt;
  return out + sum_of(out);
}

bool is_whole(std::string_view secret) {
  // No sum of 32 bits begins with more than a 4, which spares most other words the rest.
  return secret.size() == secret_bytes && secret[secret_bytes - sum_letters] <= '4' &&
         std::ranges::all_of(secret, is_letter) &&
         secret.substr(secret_bytes - sum_letters) == sum_of(secret.substr(0, secret_bytes - sum_letters));
}

bool is_secret(std::string_view text) {
  return text.size() >= secret_bytes_min && text.size() <= secret_bytes_max && std::ranges::all_of(text, is_of_secret);
}

std::string token_text(std::string_view id, std::string_view secret) {
  std::string out(token_begin);
  return out.append(id).append("_").append(secret);
}

std::optional<token> read_token(std::string_view text) {
  if (!text.starts_with(token_begin)) return std::nullopt;
  text.remove_prefix(token_begin.size());
  const auto end = text.find('_');
  if (end == std::string_view::npos || end == 0 || end + 1 == text.size()) return std::nullopt;
  return token{text.substr(0, end), text.substr(end + 1)};
}

bool may_be_jwt(std::string_view text) {
  // The base64 of a JSON object starts with `e`.
  if (!text.starts_with('e') || text.size() > jwt_bytes_max) return false;
  const auto second_dot = text.find('.', text.find('.') + 1);
  return second_dot != std::string_view::npos && text.find('.', second_dot + 1) == std::string_view::npos;
}

bool has_secret(std::string_view text) {
  for (auto at = text.find(token_begin); at != std::string_view::npos; at = text.find(token_begin, at + 1))
    if (token_at(text, at)) return true;
  return find_secret(text) != text.npos;
}

void mask_secrets(std::string& text) {
  mask_web_tokens(text);
  for (auto at = text.find(token_begin); at != std::string::npos; at = text.find(token_begin, at + 1))
    if (const auto found = token_at(text, at)) text.replace(found->secret, found->end - found->secret, "...");
  for (auto at = find_secret(text); at != std::string::npos; at = find_secret(text))
    text.replace(at, secret_bytes, "...");
}

} // namespace burrow::identity
