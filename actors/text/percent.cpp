#include "actors/text/percent.hpp"

#include "actors/text/byte_rewriter.hpp"

namespace burrow {
namespace {

/// Negative for a byte that is no hexadecimal digit.
constexpr auto hex_digit_values = [] {
  std::array<std::int16_t, 256> values{};
  values.fill(-1);
  for (const std::string_view digits : {"0123456789abcdef", "0123456789ABCDEF"})
    for (std::size_t value = 0; value < digits.size(); ++value)
      values.at(static_cast<unsigned char>(digits[value])) = static_cast<std::int16_t>(value);
  return values;
}();

bool is_unreserved(char c) {
  const char lower = static_cast<char>(c | 32);
  return (c >= '0' && c <= '9') || (lower >= 'a' && lower <= 'z') ||
         std::string_view{"-._~"}.find(c) != std::string_view::npos;
}

} // namespace

std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_space) {
  if (text.find('%') == text.npos && (!plus_is_space || text.find('+') == text.npos)) return std::string{text};
  std::string out;
  out.reserve(text.size());
  bool is_valid = true;
  const auto space = static_cast<unsigned char>(plus_is_space ? '+' : '%');
  const auto is_encoded = [space](auto bytes) { return (bytes == '%') | (bytes == space); };
  append_rewritten(out, text, is_encoded, [&](const char*& from, char*& to) {
    if (*from++ == '+') {
      *to++ = ' ';
      return;
    }
    const int high = hex_digit_values[static_cast<unsigned char>(from[0])];
    const int low = hex_digit_values[static_cast<unsigned char>(from[1])];
    if (high < 0 || low < 0) is_valid = false;
    *to++ = static_cast<char>((high * 16) + low);
    from += 2;
  });
  if (!is_valid) return std::nullopt;
  return out;
}

void percent_append(std::string& out, std::string_view text) {
  constexpr std::string_view hex = "0123456789ABCDEF";
  for (const char c : text) {
    if (is_unreserved(c)) {
      out.push_back(c);
    } else {
      out.push_back('%');
      out.push_back(hex[static_cast<unsigned char>(c) >> 4]);
      out.push_back(hex[c & 15]);
    }
  }
}

std::string percent_encoded(std::string_view text) {
  std::string out;
  percent_append(out, text);
  return out;
}

std::string percent_encoded_for_header(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c > ' ' && c <= '~' && c != '%')
      out += c;
    else
      percent_append(out, {&c, 1});
  }
  return out;
}

std::string percent_decoded_leniently(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto byte = text.front() == '%' ? percent_decoded(text.substr(0, 3)) : std::nullopt;
    out += byte ? byte->front() : text.front();
    text.remove_prefix(byte ? 3 : 1);
  }
  return out;
}

} // namespace burrow
