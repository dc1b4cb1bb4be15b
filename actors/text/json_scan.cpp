// simdjson only checks UTF-8 and removes white space here. Its On-Demand parser does not validate what it skips, and
// DOM parsers lose a body's bytes or reject valid numbers.
#include "actors/text/json_scan.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/text/byte_rewriter.hpp"

#include <simdjson.h>

#include <array>
#include <cstdint>

namespace burrow {
namespace {

bool is_space(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }
bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// The byte that a backslash and this letter stand for; 0 if there is none.
constexpr auto unescaped_bytes = [] {
  std::array<char, 256> bytes{};
  for (const auto [letter, byte] : json_short_escapes) bytes.at(static_cast<unsigned char>(letter)) = byte;
  bytes.at('/') = '/';
  return bytes;
}();

void write_utf8(char*& to, std::uint32_t c) {
  const auto put = [&](std::uint32_t b) { *to++ = static_cast<char>(b); };
  if (c < 0x80) return put(c);
  if (c < 0x800) {
    put(0xC0 | c >> 6);
  } else if (c < 0x10000) {
    put(0xE0 | c >> 12);
    put(0x80 | (c >> 6 & 0x3F));
  } else {
    put(0xF0 | c >> 18);
    put(0x80 | (c >> 12 & 0x3F));
    put(0x80 | (c >> 6 & 0x3F));
  }
  put(0x80 | (c & 0x3F));
}

std::uint32_t hex_at(const char* p) {
  std::uint32_t x = 0;
  for (int i = 0; i < 4; ++i) {
    const int digit = is_digit(p[i]) ? p[i] - '0' : (p[i] | 32) - 'a' + 10;
    x = x << 4 | static_cast<std::uint32_t>(digit);
  }
  return x;
}

constexpr auto unescape_json = [](const char*& from, char*& to) {
  if (from[1] != 'u') [[likely]] {
    *to++ = unescaped_bytes[static_cast<unsigned char>(from[1])];
    from += 2;
    return;
  }
  std::uint32_t code = hex_at(from + 2);
  from += 6;
  if (code >= 0xD800 && code <= 0xDBFF) {
    code = 0x10000 + ((code - 0xD800) << 10) + (hex_at(from + 2) - 0xDC00);
    from += 6;
  }
  write_utf8(to, code);
};

} // namespace

bool utf8_is_valid(std::string_view text) { return simdjson::validate_utf8(text.data(), text.size()); }

void json_scan::space() {
  while (at_ != end_ && is_space(*at_)) ++at_;
}

bool json_scan::take(char c) {
  space();
  if (at_ == end_ || *at_ != c) return false;
  ++at_;
  space();
  return true;
}

bool json_scan::value(std::size_t depth) {
  switch (peek()) {
    case '"': return string();
    case '{': return members(depth, '}', true);
    case '[': return members(depth, ']', false);
    case 't': return word("true");
    case 'f': return word("false");
    case 'n': return word("null");
    default: return number();
  }
}

bool json_scan::members(std::size_t depth, char close, bool keyed) {
  if (depth >= limits::json_depth_max) return false;
  ++at_;
  space();
  if (peek() == close) return ++at_, true;
  for (;;) {
    if (keyed && !(string() && take(':'))) return false;
    if (!value(depth + 1)) return false;
    space();
    const char c = peek();
    if (c != close && c != ',') return false;
    ++at_;
    if (c == close) return true;
    space();
  }
}

bool json_scan::string() {
  if (peek() != '"') return false;
  ++at_;
  for (;;) {
    if (peek() != '\\') at_ = skip_json_text(at_, end_); // text in other alphabets may have nothing but escapes
    if (at_ == end_) return false;
    const auto c = static_cast<unsigned char>(*at_);
    if (c < 0x20) return false;
    ++at_;
    if (c == '"') return true;
    if (c == '\\' && !escape()) return false;
  }
}

bool json_scan::escape() {
  const char c = peek();
  if (c != 'u' && unescaped_bytes[static_cast<unsigned char>(c)] == 0) return false;
  ++at_;
  if (c != 'u') return true;
  unsigned first = 0, second = 0;
  if (!hex4(first)) return false;
  if (first < 0xD800 || first > 0xDFFF) return true;
  if (first > 0xDBFF || end_ - at_ < 6 || at_[0] != '\\' || at_[1] != 'u') return false;
  at_ += 2;
  return hex4(second) && second >= 0xDC00 && second <= 0xDFFF;
}

bool json_scan::hex4(unsigned& out) {
  if (end_ - at_ < 4) return false;
  for (int i = 0; i < 4; ++i) {
    const char c = at_[i];
    if (!is_digit(c) && !((c | 32) >= 'a' && (c | 32) <= 'f')) return false;
  }
  out = hex_at(at_);
  at_ += 4;
  return true;
}

bool json_scan::digits() {
  if (!is_digit(peek())) return false;
  while (is_digit(peek())) ++at_;
  return true;
}

bool json_scan::number() {
  if (peek() == '-') ++at_;
  if (peek() == '0') ++at_;
  else if (!digits()) return false;
  if (peek() == '.') {
    ++at_;
    if (!digits()) return false;
  }
  if (peek() == 'e' || peek() == 'E') {
    ++at_;
    if (peek() == '+' || peek() == '-') ++at_;
    if (!digits()) return false;
  }
  return true;
}

bool json_scan::word(std::string_view text) {
  if (std::string_view{at_, static_cast<std::size_t>(end_ - at_)}.substr(0, text.size()) != text) return false;
  at_ += text.size();
  return true;
}

bool json_is_valid(std::string_view text) {
  json_scan scan{text};
  scan.space();
  if (!scan.value()) return false;
  scan.space();
  return scan.done() && utf8_is_valid(text);
}

std::string json_unquoted(std::string_view literal) {
  std::string out;
  literal = literal.substr(1, literal.size() - 2);
  out.reserve(literal.size());
  append_rewritten(
      out, literal, [](auto bytes) { return bytes == '\\'; }, unescape_json);
  return out;
}

std::string json_compact(std::string_view value) {
  std::string out;
  out.resize_and_overwrite(value.size(), [&](char* to, std::size_t) {
    std::size_t size = 0;
    return simdjson::minify(value.data(), value.size(), to, size) == simdjson::SUCCESS ? size : 0;
  });
  return out;
}

std::optional<std::int64_t> json_natural(std::string_view value) {
  if (value.empty() || value.size() > 18) return std::nullopt;
  std::int64_t x = 0;
  for (const char c : value) {
    if (!is_digit(c)) return std::nullopt;
    x = x * 10 + (c - '0');
  }
  return x;
}

} // namespace burrow
