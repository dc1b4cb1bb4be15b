#include "actors/text/base64.hpp"

#include <array>
#include <cstdint>

namespace burrow {
namespace {

constexpr std::string_view standard = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view for_urls = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr std::uint8_t none = 255;

constexpr std::array<std::uint8_t, 256> inverse(std::string_view alphabet) {
  std::array<std::uint8_t, 256> table{};
  for (auto& x : table) x = none;
  std::uint8_t value = 0;
  for (const char c : alphabet) table[static_cast<unsigned char>(c)] = value++;
  return table;
}
constexpr auto from_standard = inverse(standard), from_urls = inverse(for_urls);

void encode(std::string& out, std::string_view bytes, std::string_view alphabet) {
  const std::size_t before = out.size(), size = bytes.size();
  out.resize(before + (size + 2) / 3 * 4);
  const auto byte = [&](std::size_t i) { return i < size ? static_cast<unsigned char>(bytes[i]) : 0U; };
  char* to = out.data() + before;
  for (std::size_t i = 0; i < size; i += 3) {
    const std::uint32_t x = byte(i) << 16 | byte(i + 1) << 8 | byte(i + 2);
    *to++ = alphabet[x >> 18];
    *to++ = alphabet[x >> 12 & 63];
    *to++ = alphabet[x >> 6 & 63];
    *to++ = alphabet[x & 63];
  }
  out.resize(before + (size * 4 + 2) / 3);
}

std::optional<std::string> decode(std::string_view text, const std::array<std::uint8_t, 256>& table) {
  if (text.size() % 4 == 1) return std::nullopt;
  std::string out(text.size() * 3 / 4, '\0');
  char* to = out.data();
  std::uint32_t x = 0;
  int bits = 0;
  for (const char c : text) {
    const auto digit = table[static_cast<unsigned char>(c)];
    if (digit == none) return std::nullopt;
    x = (x << 6 | digit) & 0xFFFFFF;
    if ((bits += 6) >= 8) *to++ = static_cast<char>(x >> (bits -= 8));
  }
  if ((x & ((1U << bits) - 1)) != 0) return std::nullopt;
  return out;
}

} // namespace

void base64_append(std::string& out, std::string_view bytes) {
  encode(out, bytes, standard);
  if (bytes.size() % 3 != 0) out.append(3 - bytes.size() % 3, '=');
}

std::optional<std::string> base64_decoded(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  if (text.ends_with("==")) text.remove_suffix(2);
  else if (text.ends_with('=')) text.remove_suffix(1);
  return decode(text, from_standard);
}

void base64url_append(std::string& out, std::string_view bytes) { encode(out, bytes, for_urls); }
std::optional<std::string> base64url_decoded(std::string_view text) { return decode(text, from_urls); }

} // namespace burrow
