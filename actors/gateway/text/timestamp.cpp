#include "actors/gateway/text/timestamp.hpp"

#include "actors/gateway/text/json_scan.hpp"

#include <chrono>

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
  bool skip(char c) {
    const bool found = rest_.starts_with(c);
    if (found) rest_.remove_prefix(1);
    return found;
  }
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
  const int sign = in.skip('+') ? 1 : in.skip('-') ? -1 : 0;
  if (sign == 0) {
    in.skip('Z');
    return milliseconds;
  }
  int offset = in.number(2, 23) * 3600;
  if (in.skip(':') || !in.at_end()) offset += in.number(2, 59) * 60;
  return milliseconds - sign * offset * 1000;
}

} // namespace

std::optional<instant> parse_timestamp(std::string_view text) {
  namespace chrono = std::chrono;
  constexpr std::int64_t year_10000_ms = 253'402'300'800'000;
  time_reader in{text};
  const chrono::year year{in.number(4, 9999)};
  in.expect('-');
  const chrono::month month{static_cast<unsigned>(in.number(2, 12))};
  in.expect('-');
  const chrono::year_month_day date{year, month, chrono::day{static_cast<unsigned>(in.number(2, 31))}};
  const int time_of_day = in.skip('T') || in.skip(' ') ? read_time_of_day(in) : 0;
  if (in.failed() || !in.at_end() || !date.ok()) return std::nullopt;
  const auto ms = std::int64_t{chrono::sys_days{date}.time_since_epoch().count()} * 86'400'000 + time_of_day;
  if (ms < 1000 || ms >= year_10000_ms) return std::nullopt;
  return instant{ms};
}

} // namespace burrow
