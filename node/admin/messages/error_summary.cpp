#include "node/admin/messages/error_summary.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::string_view error_digits = "0123456789", error_word_punctuation = ".,:-_+@";

bool is_error_digit(char c) { return c >= '0' && c <= '9'; }

bool is_in_error_word(char c) {
  return is_error_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         error_word_punctuation.find(c) != std::string_view::npos;
}

/// A hexadecimal number, or an id, which has digits in several places. `utf8` and `250ms` are neither.
bool is_number_or_id(std::string_view part) {
  if (part.starts_with("0x") || part.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos) return true;
  const auto after_digits = part.find_first_not_of(error_digits, part.find_first_of(error_digits));
  return part.find_first_of(error_digits, after_digits) != std::string_view::npos;
}

std::string pattern_of_word(std::string_view word) {
  const auto at_sign = word.find('@');
  if (at_sign > 0 && word.find('.', at_sign) != std::string_view::npos) return "@";
  if (std::ranges::none_of(word, is_error_digit)) return std::string(word);
  std::string pattern = "#";
  while (!word.empty()) {
    const auto part = word.substr(0, word.find_first_of(error_word_punctuation));
    if (!is_number_or_id(part)) pattern += part;
    word.remove_prefix(std::min(word.size(), part.size() + 1));
  }
  std::erase_if(pattern, is_error_digit);
  return pattern;
}

} // namespace

std::string_view error_summary(std::string_view text) {
  constexpr auto nowhere = std::string_view::npos;
  const auto last_frame = text.rfind("  File \"");
  if (last_frame == nowhere) return text;
  // The lines of a frame are indented more than its exception. In an exception group all have a margin.
  const auto line_end = text.rfind('\n', last_frame);
  const auto margin = line_end == nowhere ? 0 : last_frame - line_end - 1;
  for (auto end = text.find('\n', last_frame); end != nowhere;) {
    const auto start = end + 1;
    end = text.find('\n', start);
    auto line = text.substr(start, end == nowhere ? nowhere : end - start);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() > margin && line[margin] != ' ') return line.substr(margin);
  }
  return text;
}

std::string error_pattern(std::string_view text) {
  std::string pattern;
  for (auto rest = error_summary(text); !rest.empty();) {
    const std::string_view word(rest.begin(), std::ranges::find_if_not(rest, is_in_error_word));
    const auto separator = rest.substr(word.size(), 1);
    pattern.append(pattern_of_word(word)).append(separator);
    rest.remove_prefix(word.size() + separator.size());
  }
  return pattern;
}

} // namespace burrow
