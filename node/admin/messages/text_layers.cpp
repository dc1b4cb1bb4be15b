#include "node/admin/messages/text_layers.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Decodes the escape at the start of `text`, and returns its length. A backslash that starts none is copied.
std::size_t append_unescaped(std::string& out, std::string_view text) {
  constexpr std::size_t lengths[] = {2, 6, 12}; // a character, a code point, a surrogate pair
  for (const auto length : lengths) {
    if (length > text.size()) break;
    const auto literal = '"' + std::string(text.substr(0, length)) + '"';
    if (json_scan scan{literal}; !scan.string() || !scan.done()) continue;
    out += json_unquoted(literal);
    return length;
  }
  out += text.front();
  return 1;
}

std::string without_json_escapes(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto plain = text.substr(0, text.find('\\'));
    out += plain;
    text.remove_prefix(plain.size());
    if (!text.empty()) text.remove_prefix(append_unescaped(out, text));
  }
  return out;
}

/// Short words and hashes are valid Base64 too. What they decode to must not match a search that deletes.
std::optional<std::string> text_in_base64(std::string_view encoded) {
  constexpr std::size_t encoded_bytes_min = 8;
  if (encoded.size() < encoded_bytes_min) return std::nullopt;
  std::string joined(encoded);
  std::erase_if(joined, [](char c) { return c == '\r' || c == '\n'; });
  auto decoded = base64_decoded(joined);
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\t' && c != '\r' && c != '\n'; };
  if (!decoded || !utf8_is_valid(*decoded) || std::ranges::any_of(*decoded, is_control)) return std::nullopt;
  return decoded;
}

/// Decodes the whole text, or whole parts between quotes.
std::string without_base64(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto part = text.substr(0, text.find('"'));
    const auto quote = text.substr(part.size(), 1);
    const auto decoded = text_in_base64(part);
    out.append(decoded ? std::string_view(*decoded) : part).append(quote);
    text.remove_prefix(part.size() + quote.size());
  }
  return out;
}

} // namespace

bool any_text_layer(std::string_view text, const std::function<bool(std::string_view)>& matches) {
  if (matches(text)) return true;
  std::string layer;
  for (int depth = 0; depth < text_layer_depth; ++depth) {
    const auto size_before = text.size();
    for (const auto decode : {without_json_escapes, without_base64}) {
      auto decoded = decode(text);
      if (decoded.size() == text.size()) continue;
      layer = std::move(decoded);
      text = layer;
      if (matches(text)) return true;
    }
    if (text.size() == size_before) break;
  }
  return false;
}

} // namespace burrow
