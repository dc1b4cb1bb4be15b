#include "node/base/settings/plain_text.hpp"

#include "actors/common/whole_file.hpp"

#include <boost/locale/utf.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>

namespace burrow {
namespace {

namespace utf = boost::locale::utf;
using utf8 = utf::utf_traits<char>;
using utf16 = utf::utf_traits<char16_t>;

constexpr utf::code_point unreadable = 0xFFFD;

/// The next character of [at, end); what cannot be read is one unit long.
template <class Traits, class Unit>
utf::code_point next(const Unit*& at, const Unit* end) {
  const Unit* const begin = at;
  const auto c = Traits::decode(at, end);
  if (c != utf::illegal && c != utf::incomplete) return c;
  at = begin + 1;
  return c;
}

std::string from_utf16(std::string_view bytes, bool big_endian) {
  std::u16string units;
  for (std::size_t i = 0; i + 1 < bytes.size(); i += 2) {
    const auto first = static_cast<unsigned char>(bytes[i]), second = static_cast<unsigned char>(bytes[i + 1]);
    units += static_cast<char16_t>(big_endian ? first << 8 | second : second << 8 | first);
  }
  std::string out;
  const char16_t *at = units.data(), *const end = at + units.size();
  while (at != end) {
    const auto c = next<utf16>(at, end);
    utf8::encode(utf::is_valid_codepoint(c) ? c : unreadable, std::back_inserter(out));
  }
  return out;
}

/// The first character of text is nearly always of ASCII, and in UTF-16 that has a zero byte.
bool zero_at(std::string_view bytes, std::size_t at) { return bytes.size() > 1 && bytes[at] == '\0'; }

bool is_space(utf::code_point c) {
  return c == 0xA0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200A) || c == 0x202F || c == 0x205F || c == 0x3000;
}

bool is_nothing(utf::code_point c) { return c == 0x200B || c == 0x2060 || c == 0xFEFF; }

} // namespace

std::string plain_text(std::string_view bytes) {
  std::string text;
  if (bytes.starts_with("\xFF\xFE"))
    text = from_utf16(bytes.substr(2), false);
  else if (bytes.starts_with("\xFE\xFF"))
    text = from_utf16(bytes.substr(2), true);
  else if (bytes.starts_with("\xEF\xBB\xBF"))
    text = bytes.substr(3);
  else if (zero_at(bytes, 1) || zero_at(bytes, 0))
    text = from_utf16(bytes, zero_at(bytes, 0));
  else
    text = bytes;
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\r' && i + 1 < text.size() && text[i + 1] == '\n') continue;
    out += text[i] == '\r' ? '\n' : text[i];
  }
  return out;
}

std::string plain_spaces(std::string_view text) {
  std::string out;
  const char *at = text.data(), *const end = at + text.size();
  while (at != end) {
    const char* const begin = at;
    const auto c = next<utf8>(at, end);
    if (is_space(c))
      out += ' ';
    else if (!is_nothing(c))
      out.append(begin, at);
  }
  return out;
}

bool is_utf8(std::string_view text) {
  const char *at = text.data(), *const end = at + text.size();
  while (at != end)
    if (!utf::is_valid_codepoint(next<utf8>(at, end))) return false;
  return true;
}

result<std::string> read_text_file(const std::string& path) {
  const auto bytes = read_whole_file(path);
  if (!bytes) return error{errc::io_failed, fmt::format("{}: cannot be read: {}", path, bytes.error().context)};
  return plain_text(*bytes);
}

} // namespace burrow
