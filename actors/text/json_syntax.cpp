#include "actors/text/json_syntax.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/text/json_limits.hpp"
#include "actors/text/json_scan.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t utf8_character_bytes_max = 4;

/// JSON starts with an ASCII character, which has a zero byte in these encodings.
std::string_view wide_encoding_of(std::string_view text) {
  using namespace std::string_view_literals;
  if (text.size() < 4) return {};
  if (text.starts_with("\xFF\xFE\0\0"sv) || text.starts_with("\0\0"sv) || text.substr(1, 3) == "\0\0\0"sv)
    return "UTF-32";
  const bool has_mark = text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");
  const bool has_zeros = (text[0] == '\0' && text[2] == '\0') || (text[1] == '\0' && text[3] == '\0');
  return has_mark || has_zeros ? "UTF-16" : "";
}

/// The length of the longest prefix that is valid UTF-8. Whole blocks are skipped first, because that is much faster.
std::size_t valid_utf8_bytes(std::string_view text) {
  std::size_t at = 0;
  for (const std::size_t step : {std::size_t{4096}, std::size_t{1}}) {
    // A step can end inside a character, so it is retried with up to three more bytes.
    for (std::size_t extra = 0; at < text.size() && extra < utf8_character_bytes_max;) {
      const auto block = text.substr(at, step + extra);
      const bool is_valid = utf8_is_valid(block);
      if (is_valid) at += block.size();
      extra = is_valid ? 0 : extra + 1;
    }
  }
  return at;
}

std::string json_error_at(text_position at, std::string_view before, std::string_view reason) {
  at.advance(before);
  return "Invalid JSON at " + at.error_here(reason).context + ".";
}

} // namespace

result<void> check_utf8(std::string_view text, text_position start) {
  const auto valid = valid_utf8_bytes(text);
  if (valid == text.size()) return {};
  start.advance(text.substr(0, valid));
  return start.error_here("the text is not UTF-8; if it is Windows-1252 or Latin-1, convert it");
}

std::string json_syntax_error(std::string_view text, text_position start) {
  text = without_bom(text);
  if (const auto encoding = wide_encoding_of(text); !encoding.empty())
    return "The text is encoded as " + std::string{encoding} + "; convert it to UTF-8.";
  if (const auto valid = check_utf8(text, start); !valid) return "Invalid JSON at " + valid.error().context + ".";
  json_scan scan{text};
  scan.space();
  const bool has_value = scan.value();
  if (has_value) scan.space();
  if (has_value && scan.done()) return {};
  const auto offset = static_cast<std::size_t>(scan.at() - text.data());
  if (scan.done()) return json_error_at(start, text.substr(0, offset), "unexpected end of input");
  if (has_value) return json_error_at(start, text.substr(0, offset), "unexpected text after the value");
  if (find_json_excess(text.substr(0, offset + 1), {.levels = limits::json_depth_max}) == json_excess::too_deep)
    return {};
  const char found = scan.peek();
  const bool is_printable = found >= ' ' && found <= '~';
  return json_error_at(start, text.substr(0, offset),
                       is_printable ? std::string{"unexpected '"} + found + "'" : "unexpected character");
}

std::string with_syntax_error(std::string message, std::string_view text) {
  const auto syntax_error = json_syntax_error(text);
  if (!syntax_error.empty()) message += (message.empty() ? "" : " ") + syntax_error;
  return message;
}

} // namespace burrow
