#include "actors/text/json_write.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/byte_rewriter.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/base/time_format.hpp"

#include <array>
#include <cmath>
#include <cstring>
#include <utility>

namespace burrow {
namespace {

/// The letter that stands for this byte after a backslash.
constexpr auto escape_letters = [] {
  std::array<char, 256> letters{};
  letters.fill('u');
  for (const auto [letter, byte] : json_short_escapes) letters.at(static_cast<unsigned char>(byte)) = letter;
  return letters;
}();

constexpr auto escape_json = [](const char*& from, char*& to) {
  constexpr std::string_view hex = "0123456789abcdef";
  const auto byte = static_cast<unsigned char>(*from++);
  const char letter = escape_letters[byte];
  *to++ = '\\';
  *to++ = letter;
  if (letter != 'u') [[likely]]
    return;
  *to++ = '0';
  *to++ = '0';
  *to++ = hex[byte >> 4];
  *to++ = hex[byte & 15];
};

} // namespace

void json_string(std::string& out, std::string_view text) {
  out.push_back('"');
  append_rewritten(out, text, needs_json_escape, escape_json);
  out.push_back('"');
}

void json_time(std::string& out, instant t) { out += json_writer{}.value(t).take(); }

json_writer& json_writer::open(char bracket) {
  next_value().push_back(bracket);
  needs_comma_ = false;
  return *this;
}

json_writer& json_writer::close(char bracket) {
  text_.push_back(bracket);
  needs_comma_ = true;
  return *this;
}

json_writer& json_writer::key(json_name name) {
  constexpr std::size_t short_name_max = 32;
  if (name.is_literal && name.text.size() <= short_name_max) {
    // One append instead of five, because a message has over 20 members.
    std::array<char, short_name_max + 6> piece;
    piece[0] = ',';
    piece[1] = ' ';
    char* end = piece.data() + (needs_comma_ ? separator_size_ : 0);
    *end++ = '"';
    std::memcpy(end, name.text.data(), name.text.size());
    end += name.text.size();
    *end++ = '"';
    end[0] = ':';
    end[1] = ' ';
    text_.append(piece.data(), static_cast<std::size_t>(end - piece.data()) + separator_size_);
  } else {
    value(name.text);
    text_.append(": ", separator_size_);
  }
  needs_comma_ = false;
  return *this;
}

json_writer& json_writer::members_of(std::string_view object) {
  return object.size() > 2 ? raw(object.substr(1, object.size() - 2)) : *this;
}

json_writer& json_writer::value(std::string_view text) {
  json_string(next_value(), text);
  return *this;
}

json_writer& json_writer::value(instant time) {
  if (time == no_instant) return null();
  open('"');
  text_ += format_time(time);
  return close('"');
}

json_writer& json_writer::raw(std::string_view json) {
  next_value().append(json);
  return *this;
}

json_writer& json_writer::decimal(double number) {
  const auto thousandths = std::llround(number * 1000);
  value(thousandths / 1000);
  text_.push_back('.');
  auto rest = thousandths % 1000;
  for (auto digit = 100; digit > 0 && (rest > 0 || digit == 100); rest %= digit, digit /= 10)
    append_number(text_, rest / digit);
  return *this;
}

json_writer& json_writer::base64(std::string_view bytes) {
  open('"');
  base64_append(text_, bytes);
  return close('"');
}

json_writer& json_writer::any_bytes(std::string_view bytes) {
  if (json_is_valid(bytes)) return raw(bytes);
  if (utf8_is_valid(bytes)) return value(bytes);
  return begin_object().key("base64").base64(bytes).end_object();
}

} // namespace burrow
