#include "node/base/text.hpp"

#include "actors/text/percent.hpp"
#include "cluster/base/utf8.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/url_passwords.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace burrow {
namespace {

constexpr std::array<std::pair<std::string_view, int>, 4> size_units{
  {{"KiB", 10}, {"MiB", 20}, {"GiB", 30}, {"TiB", 40}}};

/// Width on a terminal, near enough: UTF-8 continuation bytes take no column.
std::size_t columns_of(std::string_view text) {
  return text.size() - static_cast<std::size_t>(std::ranges::count_if(text, continues_character));
}

bool numeric(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789.,-") == std::string_view::npos;
}

} // namespace

std::string human_size(std::uint64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  auto unit = size_units.begin();
  while (unit + 1 != size_units.end() && (bytes >> (unit + 1)->second) != 0) ++unit;
  return fmt::format("{:.1f} {}", static_cast<double>(bytes) / static_cast<double>(1ULL << unit->second), unit->first);
}

std::string exact_size(std::uint64_t bytes) {
  std::string text = std::to_string(bytes);
  for (const auto& [name, shift] : size_units) {
    if (bytes == 0 || bytes % (1ULL << shift) != 0) break;
    text = fmt::format("{} {}", bytes >> shift, name);
  }
  return text;
}

std::string human_time(double seconds) {
  const bool is_whole = seconds >= 0 && seconds < 10 && seconds == static_cast<int>(seconds);
  if (seconds < 10 && !is_whole) return fmt::format("{:.2f} s", seconds);
  const auto whole = static_cast<std::uint64_t>(seconds);
  if (whole < 60) return fmt::format("{} s", whole);
  if (whole < 3600) return fmt::format("{}m{:02}s", whole / 60, whole % 60);
  if (whole < 86'400) return fmt::format("{}h{:02}m", whole / 3600, whole / 60 % 60);
  return fmt::format("{}d{}h", whole / 86'400, whole / 3600 % 24);
}

std::string human_count(std::uint64_t n) {
  std::string text = std::to_string(n);
  for (std::size_t at = text.size(); at > 3;) {
    at -= 3;
    text.insert(at, ",");
  }
  return text;
}

std::string human_count(std::uint64_t n, std::string_view of_what) {
  return fmt::format("{} {}{}", human_count(n), of_what, n == 1 ? "" : "s");
}

std::optional<std::uint64_t> parse_number(std::string_view text) {
  if (text.empty()) return std::nullopt;
  std::uint64_t n = 0;
  for (const char c : text) {
    if (c < '0' || c > '9') return std::nullopt;
    const auto digit = static_cast<std::uint64_t>(c - '0');
    if (n > (std::numeric_limits<std::uint64_t>::max() - digit) / 10) return std::nullopt;
    n = n * 10 + digit;
  }
  return n;
}

std::string table_text(const std::vector<std::string>& heads, const std::vector<std::vector<std::string>>& rows,
                       bool with_heads) {
  std::vector<std::size_t> widths(heads.size(), 0);
  std::vector<bool> right(heads.size(), !rows.empty());
  if (with_heads) for (std::size_t i = 0; i < heads.size(); ++i) widths[i] = columns_of(heads[i]);
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < heads.size(); ++i) {
      widths[i] = std::max(widths[i], columns_of(escape_controls(row[i])));
      if (!numeric(row[i])) right[i] = false;
    }
  }
  std::string out;
  const auto line = [&](const std::vector<std::string>& cells) {
    std::string text;
    for (std::size_t i = 0; i < heads.size(); ++i) {
      const auto cell = escape_controls(cells[i]);
      const std::string pad(widths[i] - columns_of(cell), ' ');
      text += right[i] ? pad + cell : cell + pad;
      text += "  ";
    }
    text.erase(text.find_last_not_of(' ') + 1);
    out += text + "\n";
  };
  if (with_heads) line(heads);
  for (const auto& row : rows) line(row);
  return out;
}

std::string one_line(std::string_view text, std::size_t columns) {
  // A password cannot be recognized once its URL is cut.
  return printable_prefix(mask_url_passwords(text), columns);
}

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

std::string url_segment(std::string_view text) { return percent_encoded(text); }

} // namespace burrow
