#include "actors/text/timestamp.hpp"

#include "actors/text/json_scan.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <chrono>
#include <limits>

namespace burrow {
namespace {

/// Reads a time from left to right.
class time_reader {
 public:
  explicit time_reader(std::string_view text)
      : rest_(text) {}

  /// Fails unless the next `size` characters are a number up to `high`.
  int number(std::size_t size, int high) {
    const auto digits = rest_.substr(0, size);
    const auto value = digits.size() == size ? json_natural(digits) : std::nullopt;
    rest_.remove_prefix(digits.size());
    failed_ = failed_ || !value || *value > high;
    return static_cast<int>(value.value_or(0));
  }
  bool skip(std::string_view word) {
    const bool found = rest_.starts_with(word);
    if (found) rest_.remove_prefix(word.size());
    return found;
  }
  bool skip(char c) { return skip(std::string_view{&c, 1}); }
  void expect(char c) { failed_ = !skip(c) || failed_; }
  /// Reads the digits of a fraction of a second.
  int milliseconds() {
    int value = 0;
    for (int weight = 100; !at_end() && rest_.front() >= '0' && rest_.front() <= '9'; weight /= 10) {
      value += (rest_.front() - '0') * weight;
      rest_.remove_prefix(1);
    }
    return value;
  }
  [[nodiscard]] bool at_end() const { return rest_.empty(); }
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

/// Milliseconds since midnight in UTC, which a zone can make negative.
int read_time_of_day(time_reader& in) {
  int seconds = in.number(2, 23) * 3600;
  in.expect(':');
  seconds += in.number(2, 59) * 60;
  if (in.skip(':')) seconds += in.number(2, 59);
  const int milliseconds = seconds * 1000 + (in.skip('.') ? in.milliseconds() : 0);
  const bool has_space = in.skip(' ');
  const int sign = in.skip('+') ? 1 : in.skip('-') ? -1 : 0;
  if (sign == 0) {
    const bool is_utc = in.skip('z') || in.skip("UTC") || in.skip("GMT") || in.skip('Z');
    if (has_space && !is_utc) in.expect('Z');
    return milliseconds;
  }
  int offset = in.number(2, 23) * 3600;
  if (in.skip(':') || !in.at_end()) offset += in.number(2, 59) * 60;
  return milliseconds - sign * offset * 1000;
}

/// Milliseconds from 1970 to the start of the day.
std::optional<std::int64_t> read_date(time_reader& in, bool has_hyphens = true) {
  namespace chrono = std::chrono;
  const chrono::year year{in.number(4, 9999)};
  if (has_hyphens) in.expect('-');
  const chrono::month month{static_cast<unsigned>(in.number(2, 12))};
  if (has_hyphens) in.expect('-');
  const chrono::year_month_day date{year, month, chrono::day{static_cast<unsigned>(in.number(2, 31))}};
  if (in.failed() || !date.ok()) return std::nullopt;
  return std::int64_t{chrono::sys_days{date}.time_since_epoch().count()} * 86'400'000;
}

/// Seconds east of UTC, as RFC 3339 writes them.
std::optional<int> read_offset(time_reader& in) {
  if (in.skip('Z') || in.skip('z')) return 0;
  const bool is_west = in.skip('-');
  // A plus sign that was not percent-encoded in a query arrives as a space.
  if (!is_west && !in.skip('+') && !in.skip(' ')) return std::nullopt;
  int seconds = in.number(2, 23) * 3600;
  in.expect(':');
  seconds += in.number(2, 59) * 60;
  return is_west ? -seconds : seconds;
}

} // namespace

std::optional<instant> parse_timestamp(std::string_view text) {
  constexpr std::int64_t year_10000_ms = 253'402'300'800'000;
  time_reader in{text};
  const auto day = read_date(in);
  const int time_of_day = in.skip('T') || in.skip('t') || in.skip(' ') ? read_time_of_day(in) : 0;
  if (!day || in.failed() || !in.at_end()) return std::nullopt;
  const auto ms = *day + time_of_day;
  if (ms < 1000 || ms >= year_10000_ms) return std::nullopt;
  return instant{ms};
}

std::optional<instant> parse_rfc3339(std::string_view text) {
  time_reader in{text};
  const auto day = read_date(in);
  if (!day || !(in.skip('T') || in.skip('t') || in.skip(' '))) return std::nullopt;
  int seconds = in.number(2, 23) * 3600;
  in.expect(':');
  seconds += in.number(2, 59) * 60;
  in.expect(':');
  seconds += in.number(2, 60); // a leap second
  int milliseconds = 0;
  if (in.skip('.')) {
    milliseconds = in.number(1, 9) * 100; // at least one digit
    milliseconds += in.milliseconds() / 10;
  }
  const auto offset = read_offset(in);
  if (!offset || in.failed() || !in.at_end()) return std::nullopt;
  return instant{std::max<std::int64_t>(1, *day + std::int64_t{seconds - *offset} * 1000 + milliseconds)};
}

std::optional<instant> parse_basic_timestamp(std::string_view text) {
  time_reader in{text};
  const auto day = read_date(in, false);
  in.expect('T');
  int seconds = in.number(2, 23) * 3600;
  seconds += in.number(2, 59) * 60;
  seconds += in.number(2, 60); // a leap second
  in.expect('Z');
  if (!day || in.failed() || !in.at_end()) return std::nullopt;
  return instant{*day + std::int64_t{seconds} * 1000};
}

std::optional<instant> parse_http_date(std::string_view text) {
  const std::int64_t seconds = text.ends_with(" GMT") ? curl_getdate(std::string{text}.c_str(), nullptr) : -1;
  if (seconds < 0 || seconds > std::numeric_limits<std::int64_t>::max() / 1000) return std::nullopt;
  return instant{seconds * 1000};
}

} // namespace burrow
