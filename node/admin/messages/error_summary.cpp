#include "node/admin/messages/error_summary.hpp"

#include "node/admin/messages/error_status.hpp"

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

bool is_mail_address(std::string_view word) {
  const auto at_sign = word.find('@');
  return at_sign > 0 && word.find('.', at_sign) != std::string_view::npos;
}

std::string pattern_of_word(std::string_view word) {
  if (is_mail_address(word)) return "@";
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

/// Keeps the parts of a word that pattern_of_word() compares, such as the unit of `250ms`.
std::string masked_word(std::string_view word) {
  const auto end = word.find_last_not_of(error_word_punctuation) + 1;
  if (is_mail_address(word)) return "*@*" + std::string(word.substr(end));
  if (std::ranges::none_of(word, is_error_digit)) return std::string(word);
  std::string masked;
  const auto append_mask = [&] {
    const auto last = masked.find_last_not_of(error_word_punctuation);
    if (last != std::string::npos && masked[last] == '*') masked.erase(last);
    masked += '*';
  };
  while (!word.empty()) {
    const auto part = word.substr(0, word.find_first_of(error_word_punctuation));
    const auto separator = word.substr(part.size(), 1);
    const bool varies = is_number_or_id(part);
    for (const char c : part) {
      if (varies || is_error_digit(c))
        append_mask();
      else
        masked += c;
    }
    masked += separator;
    word.remove_prefix(part.size() + separator.size());
  }
  return masked;
}

using word_rewriter = std::string (*)(std::string_view);

std::string rewrite_error_words(std::string_view text, word_rewriter rewrite) {
  std::string out;
  while (!text.empty()) {
    const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_in_error_word));
    const auto separator = text.substr(word.size(), 1);
    out.append(rewrite(word)).append(separator);
    text.remove_prefix(word.size() + separator.size());
  }
  return out;
}

std::string rewrite_around_statuses(std::string_view text, word_rewriter rewrite) {
  std::string out;
  std::size_t written = 0;
  for (auto start = text.find_first_of(error_digits); start != std::string_view::npos;) {
    const auto end = std::min(text.size(), text.find_first_not_of(error_digits, start));
    const auto digits = text.substr(start, end - start);
    if (is_error_status(text.substr(0, start), digits, text.substr(end))) {
      out.append(rewrite_error_words(text.substr(written, start - written), rewrite)).append(digits);
      written = end;
    }
    start = text.find_first_of(error_digits, end);
  }
  return out + rewrite_error_words(text.substr(written), rewrite);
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
  return rewrite_around_statuses(error_summary(text), pattern_of_word);
}

std::string shown_error_pattern(std::string_view text) {
  return rewrite_around_statuses(error_summary(text), masked_word);
}

} // namespace burrow
