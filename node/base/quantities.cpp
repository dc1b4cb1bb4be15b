// Reads counts, sizes and durations as people write them (text.hpp). All arithmetic is exact.
#include "node/base/text.hpp"

#include <algorithm>
#include <array>

namespace burrow {
namespace {

struct decimal_number {
  std::uint64_t digits = 0, divisor = 1;

  /// Nothing on overflow, or if a fraction remains and `rounds_down` is not set.
  [[nodiscard]] std::optional<std::uint64_t> times(std::uint64_t factor, bool rounds_down = false) const {
    std::uint64_t product = 0;
    if (__builtin_mul_overflow(digits, factor, &product) || (!rounds_down && product % divisor != 0))
      return std::nullopt;
    return product / divisor;
  }
};

constexpr std::string_view decimal_digits = "0123456789", unit_letters = "abcdefghijklmnopqrstuvwxyz";

std::string_view take_any_of(std::string_view& text, std::string_view characters) {
  const auto taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

/// Removes the separator if a digit follows it.
bool take_before_digit(std::string_view& text, std::string_view separator) {
  const bool found = text.starts_with(separator) && text.find_first_of(decimal_digits) == separator.size();
  if (found) text.remove_prefix(separator.size());
  return found;
}

/// Also removes the spaces after the number.
std::optional<decimal_number> take_decimal(std::string_view& text) {
  constexpr std::uint64_t exponent_max = 19;
  std::string whole{take_any_of(text, decimal_digits)};
  if (whole.empty()) return std::nullopt;
  while (take_before_digit(text, "_")) whole += take_any_of(text, decimal_digits);
  const std::string fraction{take_before_digit(text, ".") ? take_any_of(text, decimal_digits) : ""};
  const bool has_exponent = take_before_digit(text, "e") || take_before_digit(text, "e+");
  const auto exponent = parse_number(has_exponent ? take_any_of(text, decimal_digits) : "0");
  // In many countries, 1.500 means 1500.
  const bool is_ambiguous = fraction.size() == 3 && whole != "0" && !has_exponent;
  if (is_ambiguous || !exponent || *exponent > exponent_max) return std::nullopt;
  const auto shifted = std::min<std::size_t>(*exponent, fraction.size());
  const auto digits = parse_number(whole + fraction + std::string(*exponent - shifted, '0'));
  const auto divisor = parse_number('1' + std::string(fraction.size() - shifted, '0'));
  take_any_of(text, " ");
  if (!digits || !divisor) return std::nullopt;
  return decimal_number{*digits, *divisor};
}

/// 0 if there is no such unit.
std::uint64_t bytes_per_unit(std::string_view unit) {
  if (unit.empty() || unit == "b" || unit == "byte" || unit == "bytes") return 1;
  const auto power = std::string_view{"kmgt"}.find(unit.front());
  unit.remove_prefix(1);
  const bool is_binary = unit == "i" || unit == "ib";
  if (power == std::string_view::npos || (!is_binary && !unit.empty() && unit != "b")) return 0;
  std::uint64_t bytes = 1;
  for (std::size_t n = 0; n <= power; ++n) bytes *= is_binary ? 1024U : 1000U;
  return bytes;
}

/// 0 if there is no such unit. Months and years have no fixed length.
std::uint64_t milliseconds_per_unit(std::string_view unit) {
  struct time_unit {
    std::array<std::string_view, 3> names;
    std::uint64_t milliseconds;
  };
  constexpr time_unit units[] = {{{"ms", "msec", "millisecond"}, 1}, {{"s", "sec", "second"}, 1000},
                                 {{"m", "min", "minute"}, 60'000},   {{"h", "hr", "hour"}, 3'600'000},
                                 {{"d", "day", "day"}, 86'400'000},  {{"w", "wk", "week"}, 604'800'000}};
  if (unit.size() > 2 && unit.ends_with('s')) unit.remove_suffix(1);
  for (const auto& known : units)
    if (std::ranges::count(known.names, unit) > 0) return known.milliseconds;
  return 0;
}

/// In lower case, and without the P and T of ISO 8601. Empty if an M may mean months.
std::string plain_duration(std::string_view text) {
  auto plain = lower_case(text);
  if (!plain.starts_with('p')) return text.ends_with('M') && plain.find('h') == std::string::npos ? "" : plain;
  const auto time = plain.find('t');
  if (plain.find('m') < time) return {};
  if (time != std::string::npos) plain.erase(time, 1);
  return plain.substr(1);
}

} // namespace

std::optional<std::uint64_t> parse_count(std::string_view text) {
  const auto lower = lower_case(text);
  std::string_view rest = lower;
  const auto number = take_decimal(rest);
  return number && rest.empty() ? number->times(1) : std::nullopt;
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  const auto lower = lower_case(text);
  std::string_view rest = lower;
  const auto number = take_decimal(rest);
  const auto unit = bytes_per_unit(rest);
  return number && unit > 0 ? number->times(unit, unit > 1) : std::nullopt;
}

std::optional<std::uint64_t> parse_seconds(std::string_view text) {
  if (const auto seconds = parse_count(text)) return seconds;
  const auto plain = plain_duration(text);
  if (plain.empty()) return std::nullopt;
  std::uint64_t total = 0, previous_unit = ~std::uint64_t{0};
  for (std::string_view rest = plain; !rest.empty(); take_any_of(rest, " ")) {
    const auto number = take_decimal(rest);
    const auto unit = milliseconds_per_unit(take_any_of(rest, unit_letters));
    const auto part = number && unit > 0 && unit < previous_unit ? number->times(unit) : std::nullopt;
    if (!part || __builtin_add_overflow(total, *part, &total)) return std::nullopt;
    previous_unit = unit;
  }
  return decimal_number{total, 1000}.times(1);
}

} // namespace burrow
