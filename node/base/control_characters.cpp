#include "node/base/control_characters.hpp"

#include <boost/locale/utf.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

bool is_control_code(std::uint32_t c) {
  return c < 0x20 || (c >= 0x7F && c <= 0x9F) || (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

} // namespace

text_character first_character(std::string_view text) {
  namespace unicode = boost::locale::utf;
  using kind = text_character::kind;
  const char* at = text.data();
  const auto code = unicode::utf_traits<char>::decode(at, text.data() + text.size());
  if (code == unicode::illegal || code == unicode::incomplete)
    return {code == unicode::illegal ? kind::invalid : kind::partial, 1, static_cast<unsigned char>(text.front())};
  return {is_control_code(code) ? kind::control : kind::plain, static_cast<std::size_t>(at - text.data()), code};
}

std::string escape_controls(std::string_view text, std::string_view kept) {
  using kind = text_character::kind;
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto c = first_character(text);
    if (c.what == kind::control && kept.find(text.front()) == kept.npos)
      out += fmt::format("\\u{:04x}", c.code);
    else if (c.what == kind::invalid && is_control_code(c.code))
      out += fmt::format("\\x{:02x}", c.code);
    else
      out += text.substr(0, c.size);
    text.remove_prefix(c.size);
  }
  return out;
}

std::string printable_prefix(std::string_view text, std::size_t columns) {
  std::string prefix;
  for (std::size_t used = 0; !text.empty(); ++used) {
    if (used == columns) return prefix + "...";
    const auto character = first_character(text);
    prefix += character.what == text_character::kind::plain ? text.substr(0, character.size) : std::string_view{"."};
    text.remove_prefix(character.size);
  }
  return prefix;
}

std::string control_filter::pass(std::string_view piece) {
  const auto joined = std::string(partial_.data(), partial_size_) + std::string(piece);
  const std::string_view text = joined;
  auto whole = text.size() - std::min(text.size(), partial_.size());
  while (whole < text.size() && first_character(text.substr(whole)).what != text_character::kind::partial) ++whole;
  partial_size_ = text.copy(partial_.data(), partial_.size(), whole);
  return escape_controls(text.substr(0, whole), layout_characters);
}

} // namespace burrow
