// Boost.Program_options is not used here: it would cut a value at any `#`, and not report all errors with their lines.
#include "node/base/settings/settings_file.hpp"

#include "actors/common/text_file.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace burrow {
namespace {

/// What opens a text, and what closes it; word processors turn the plain ones into the others.
constexpr std::array<std::pair<std::string_view, std::string_view>, 9> quote_pairs{{{"\"", "\""},
                                                                                    {"'", "'"},
                                                                                    {"\u201C", "\u201D"},
                                                                                    {"\u201D", "\u201D"},
                                                                                    {"\u201E", "\u201C"},
                                                                                    {"\u201E", "\u201D"},
                                                                                    {"\u2018", "\u2019"},
                                                                                    {"\u2019", "\u2019"},
                                                                                    {"\u00AB", "\u00BB"}}};

bool blank(char c) { return c == ' ' || c == '\t' || c == '\v' || c == '\f'; }

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && blank(text.back())) text.remove_suffix(1);
  return text;
}

bool is_comment(std::string_view text) { return text.starts_with('#') || text.starts_with(';'); }

/// Between quotes, if at most a comment stands behind them.
std::optional<std::string> quoted(std::string_view text) {
  for (const auto& [opens, closes] : quote_pairs) {
    if (!text.starts_with(opens)) continue;
    const auto end = text.find(closes, opens.size());
    if (end == std::string_view::npos) continue;
    const auto rest = trimmed(text.substr(end + closes.size()));
    if (rest.empty() || is_comment(rest)) return std::string(text.substr(opens.size(), end - opens.size()));
  }
  return std::nullopt;
}

/// A line that is no comment. False: it was that of a section.
bool read_line(std::string_view raw, std::string_view content, std::string& section, setting_line& line) {
  const auto equals = raw.find('='), bracket = content.find(']');
  if (content.front() == '[' && bracket != std::string_view::npos) {
    const auto rest = trimmed(content.substr(bracket + 1));
    section = lower_case(trimmed(content.substr(1, bracket - 1)));
    if (!section.empty()) section += '.';
    if (rest.empty() || is_comment(rest)) return false;
    line.mistake =
        fmt::format("a section header must be on its own line, but is followed by \"{}\"", one_line(rest, 60));
  } else if (equals == std::string_view::npos) {
    line.mistake = fmt::format("expected NAME = VALUE, not \"{}\"", one_line(content, 60));
  } else {
    line.name = lower_case(trimmed(content.substr(0, content.find('='))));
    line.key = section + line.name;
    line.raw = raw.substr(equals + 1);
  }
  return true;
}

} // namespace

std::vector<setting_line> setting_lines(std::string_view text) {
  std::vector<setting_line> out;
  std::string section;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto raw = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(raw.size() + 1, text.size()));
    const auto spaced = plain_spaces(raw);
    const auto content = trimmed(spaced);
    if (content.empty() || is_comment(content)) continue;
    setting_line line{number, {}, {}, {}};
    if (read_line(raw, content, section, line)) out.push_back(std::move(line));
  }
  return out;
}

result<std::string> setting_value(std::string_view raw, hash_sign hash) {
  const auto spaced = plain_spaces(raw);
  auto text = trimmed(spaced);
  if (auto inner = quoted(text)) return std::move(*inner);
  if (hash == hash_sign::text) return std::string(text);
  if (std::ranges::any_of(quote_pairs, [&](const auto& pair) { return text.starts_with(pair.first); }))
    return error{errc::config_invalid,
                 fmt::format("missing closing quote, or extra text after it: {}", one_line(text, 60))};
  for (auto at = text.find('#'); at != std::string_view::npos; at = text.find('#', at + 1)) {
    const auto rest = text.substr(at);
    if (hash == hash_sign::either) {
      if (at > 0 && !blank(text[at - 1])) continue;
      if (rest.size() > 1 && !blank(rest[1]) && rest[1] != '#')
        return error{
            errc::config_invalid,
            fmt::format("\"{}\" could be a comment or part of the value; put a space after the #, or quote the value",
                        one_line(rest, 40))};
    }
    return std::string(trimmed(text.substr(0, at)));
  }
  return std::string(text);
}

std::string released_value(std::string_view raw) { return std::string(trimmed(raw.substr(0, raw.find('#')))); }

} // namespace burrow
