#include "cluster/schedule/cron.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <vector>

namespace burrow::schedules {
namespace {

constexpr std::array<std::string_view, 12> month_names = {"january",   "february", "march",    "april",
                                                          "may",       "june",     "july",     "august",
                                                          "september", "october",  "november", "december"};
constexpr std::array<std::string_view, 7> weekday_names = {"sunday",   "monday", "tuesday", "wednesday",
                                                           "thursday", "friday", "saturday"};

struct cron_field {
  std::string_view title;
  int low, high;
  std::span<const std::string_view> names; ///< of the values from `low` on
  std::uint64_t cron_expression::*bits;
};
constexpr std::array cron_fields = {cron_field{"minute", 0, 59, {}, &cron_expression::minutes},
                                    cron_field{"hour", 0, 23, {}, &cron_expression::hours},
                                    cron_field{"day of the month", 1, 31, {}, &cron_expression::days},
                                    cron_field{"month", 1, 12, month_names, &cron_expression::months},
                                    cron_field{"day of the week", 0, 7, weekday_names, &cron_expression::weekdays}};
/// A step without a range, such as `mon/2`, ends here. 7 is only another way to write Sunday.
constexpr int cron_saturday = 6;

constexpr std::array<std::array<std::string_view, 2>, 7> cron_macros = {{{"@hourly", "0 * * * *"},
                                                                         {"@daily", "0 0 * * *"},
                                                                         {"@midnight", "0 0 * * *"},
                                                                         {"@weekly", "0 0 * * 0"},
                                                                         {"@monthly", "0 0 1 * *"},
                                                                         {"@yearly", "0 0 1 1 *"},
                                                                         {"@annually", "0 0 1 1 *"}}};

constexpr std::uint64_t cron_bit(int value) { return std::uint64_t{1} << static_cast<unsigned>(value); }
constexpr bool has_cron_bit(std::uint64_t bits, int value) { return (bits & cron_bit(value)) != 0; }
constexpr bool is_cron_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_cron_letter(char c) { return c >= 'a' && c <= 'z'; }

struct cron_word {
  std::string text; ///< in lower case
  std::size_t offset = 0;
};

std::vector<cron_word> split_cron(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  std::vector<cron_word> words;
  for (auto from = text.find_first_not_of(blanks); from != std::string_view::npos;) {
    const auto to = std::min(text.find_first_of(blanks, from), text.size());
    words.push_back({std::string(text.substr(from, to - from)), from});
    for (char& c : words.back().text)
      if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    from = text.find_first_not_of(blanks, to);
  }
  return words;
}

/// field = item {"," item};  item = ("*" | value ["-" value]) ["/" number]
/// Both day fields can have "?" for "*". A day of the month can be "L" ["-" number], and a day of the week can be
/// value ("L" | "#" number).
class cron_field_parser {
 public:
  cron_field_parser(const cron_field& field, const cron_word& word, cron_expression& into)
      : field_(field)
      , word_(word)
      , cron_(into) {}

  result<void> parse() {
    do {
      if (auto read = read_item(); !read) return read.error();
    } while (accept(','));
    if (at_ < word_.text.size()) return failure(at_, "expected a comma or the end of the field");
    return {};
  }

 private:
  bool accept(char c) {
    if (at_ == word_.text.size() || word_.text[at_] != c) return false;
    ++at_;
    return true;
  }

  std::string_view read_while(bool (*matches)(char)) {
    const std::size_t from = at_;
    while (at_ < word_.text.size() && matches(word_.text[at_])) ++at_;
    return std::string_view(word_.text).substr(from, at_ - from);
  }

  /// -1 if there is none. A large number is cut to one that is out of every range.
  int read_number() {
    const auto digits = read_while(is_cron_digit);
    int number = 0;
    for (const char digit : digits) number = std::min(number * 10 + (digit - '0'), 1000);
    return digits.empty() ? -1 : number;
  }

  [[nodiscard]] bool is_date() const { return field_.bits == &cron_expression::days; }
  [[nodiscard]] bool is_weekday() const { return field_.bits == &cron_expression::weekdays; }

  [[nodiscard]] error failure(std::size_t at, std::string reason) const {
    if (is_date() && word_.text.ends_with('w')) reason += ". Quartz's W is not supported";
    return {errc::invalid_parameter, "The cron expression is invalid at position " +
                                         std::to_string(word_.offset + at + 1) + ", in the " +
                                         std::string(field_.title) + ": " + reason + "."};
  }

  result<int> read_value() {
    const std::size_t from = at_;
    auto name = read_while(is_cron_letter);
    if (is_weekday() && name.size() > 3 && name.ends_with('l')) { // friL
      name.remove_suffix(1);
      --at_;
    }
    if (name.empty()) {
      if (const int number = read_number(); number >= field_.low && number <= field_.high) return number;
    } else if (name.size() >= 3) {
      const auto found = std::ranges::find_if(field_.names, [&](auto full) { return full.starts_with(name); });
      if (found != field_.names.end()) return field_.low + static_cast<int>(found - field_.names.begin());
    }
    const auto names = field_.names.empty() ? "" : " or a name such as " + std::string(field_.names[1].substr(0, 3));
    return failure(from, "expected a number from " + std::to_string(field_.low) + " to " + std::to_string(field_.high) +
                             names);
  }

  /// After an L.
  result<void> read_last_day() {
    const std::size_t from = at_ + 1;
    const int days = accept('-') ? read_number() : 0;
    if (days < 0 || days > 30) return failure(from, "expected a number from 0 to 30");
    cron_.days_before_last |= cron_bit(days);
    return {};
  }

  /// After an L or #.
  result<void> read_nth_weekday(int weekday) {
    const std::size_t from = at_;
    const bool is_last = word_.text[at_ - 1] == 'l';
    const int week = is_last ? 0 : read_number();
    if (!is_last && (week < 1 || week > 5)) return failure(from, "expected a number from 1 to 5");
    cron_.nth_weekdays |= cron_bit(7 * week + weekday % 7);
    return {};
  }

  result<void> read_item() {
    if (is_date() && accept('l')) return read_last_day();
    const std::size_t from = at_;
    int first = field_.low, last = field_.high;
    bool is_single = false;
    const bool is_any = accept('*') || ((is_date() || is_weekday()) && accept('?'));
    if (!is_any) {
      const auto start = read_value();
      if (!start) return start.error();
      if (is_weekday() && (accept('l') || accept('#'))) return read_nth_weekday(*start);
      is_single = !accept('-');
      const auto end = is_single ? start : read_value();
      if (!end) return end.error();
      first = *start;
      last = *end;
    }
    if (is_weekday() && last == 0 && first > 0) last = 7; // fri-sun
    if (first > last) return failure(from, "the range ends before it starts; write it as two ranges");
    int step = 1;
    if (accept('/')) {
      const std::size_t step_at = at_;
      const int step_max = field_.high - field_.low + 1;
      step = read_number();
      if (step < 1 || step > step_max)
        return failure(step_at, "expected a step from 1 to " + std::to_string(step_max) +
                                    "; for other intervals use `every` instead of `cron`");
      if (is_single) last = is_weekday() ? std::max(first, cron_saturday) : field_.high;
    }
    for (int value = first; value <= last; value += step) cron_.*field_.bits |= cron_bit(value);
    return {};
  }

  const cron_field& field_;
  const cron_word& word_;
  cron_expression& cron_;
  std::size_t at_ = 0;
};

error wrong_field_count(std::size_t count) {
  std::string text = "The cron expression has " + std::to_string(count) + (count == 1 ? " field" : " fields") +
                     ", but needs five: minute, hour, day of the month, month and day of the week.";
  if (count > cron_fields.size())
    text += " There is no field for seconds, a year or a command. For intervals below a minute, use `every`.";
  return {errc::invalid_parameter, std::move(text)};
}

result<cron_expression> expand_cron_macro(const std::vector<cron_word>& words) {
  for (const auto& [name, expansion] : cron_macros)
    if (words.size() == 1 && name == words.front().text) return parse_cron(expansion);
  return error{errc::invalid_parameter, "The cron expression is invalid at position " +
                                            std::to_string(words.front().offset + 1) +
                                            ": expected only @hourly, @daily, @weekly, @monthly or @yearly. For an "
                                            "interval, use `every` instead of `cron`."};
}

/// Each date falls on each weekday in some year.
bool has_possible_date(const cron_expression& cron) {
  constexpr std::array days_max = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  int month = 0;
  return cron.needs_either_day || std::ranges::any_of(days_max, [&](int days) {
           return has_cron_bit(cron.months, ++month) &&
                  ((cron.days | cron.days_before_last << 1U) & (cron_bit(days + 1) - 1)) != 0;
         });
}

bool matches_cron_day(const cron_expression& cron, cctz::civil_day day) {
  const auto days_left = static_cast<int>(cctz::civil_day(cctz::civil_month(day) + 1) - day) - 1;
  const int weekday = (static_cast<int>(cctz::get_weekday(day)) + 1) % 7, week = (day.day() + 6) / 7;
  const bool by_date = has_cron_bit(cron.days, day.day()) || has_cron_bit(cron.days_before_last, days_left);
  const bool by_weekday = has_cron_bit(cron.weekdays, weekday) || has_cron_bit(cron.nth_weekdays, 7 * week + weekday) ||
                          (days_left < 7 && has_cron_bit(cron.nth_weekdays, weekday));
  return cron.needs_either_day ? by_date || by_weekday : by_date && by_weekday;
}

/// The first match at or after `at`, on a clock that never changes.
std::optional<cctz::civil_minute> first_cron_match(const cron_expression& cron, cctz::civil_minute at) {
  constexpr int last_year = 9999;
  while (at.year() <= last_year) {
    if (!has_cron_bit(cron.months, at.month()))
      at = cctz::civil_month(at) + 1;
    else if (!matches_cron_day(cron, cctz::civil_day(at)))
      at = cctz::civil_day(at) + 1;
    else if (!has_cron_bit(cron.hours, at.hour()) || cron.minutes < cron_bit(at.minute()))
      at = cctz::civil_hour(at) + 1;
    else if (!has_cron_bit(cron.minutes, at.minute()))
      ++at;
    else
      return at;
  }
  return std::nullopt;
}

instant instant_of(cctz::time_point<cctz::seconds> time) { return {time.time_since_epoch().count() * 1000}; }

/// If `local` lies in a period that the clocks repeat: the first match after `after` in its second pass.
std::optional<instant> next_repeated_time(const cron_expression& cron, const cctz::time_zone& zone,
                                          cctz::civil_second local, instant after) {
  const auto current = zone.lookup(local);
  if (current.kind != cctz::time_zone::civil_lookup::REPEATED) return std::nullopt;
  const cctz::civil_minute period_start(zone.lookup(current.trans).cs);
  for (auto match = first_cron_match(cron, period_start); match; match = first_cron_match(cron, *match + 1)) {
    const auto found = zone.lookup(cctz::civil_second(*match));
    if (found.kind != cctz::time_zone::civil_lookup::REPEATED || found.trans != current.trans) break;
    if (instant_of(found.post) > after) return instant_of(found.post);
  }
  return std::nullopt;
}

} // namespace

zoned_cron split_time_zone(std::string_view text) {
  const auto words = split_cron(text);
  if (words.size() < 2) return {text, {}};
  const auto as_written = [&](const cron_word& word) { return text.substr(word.offset, word.text.size()); };
  const auto& first = words.front();
  if (first.text.starts_with("cron_tz=") || first.text.starts_with("tz="))
    return {text.substr(words[1].offset), as_written(first).substr(first.text.find('=') + 1)};
  const std::size_t fields = first.text.starts_with('@') && first.text != "@every" ? 1 : cron_fields.size();
  // An expression that starts with seconds has six words too, but ends with a day of the week.
  cron_expression unused;
  if (words.size() != fields + 1 || !is_cron_letter(words.back().text.front()) ||
      cron_field_parser(cron_fields.back(), words.back(), unused).parse())
    return {text, {}};
  return {text.substr(0, words[fields - 1].offset + words[fields - 1].text.size()), as_written(words.back())};
}

result<cron_expression> parse_cron(std::string_view text) {
  const auto non_ascii = std::ranges::find_if(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80U; });
  if (non_ascii != text.end())
    return error{errc::invalid_parameter, "The cron expression is invalid at position " +
                                              std::to_string(non_ascii - text.begin() + 1) +
                                              ": the character is not ASCII. Text from a web page can have no-break "
                                              "spaces or long dashes; type it again."};
  const auto words = split_cron(text);
  if (!words.empty() && words.front().text.starts_with('@')) return expand_cron_macro(words);
  if (words.size() != cron_fields.size()) return wrong_field_count(words.size());
  cron_expression cron;
  for (std::size_t n = 0; n < words.size(); ++n) {
    if (auto read = cron_field_parser(cron_fields.at(n), words[n], cron).parse(); !read) return read.error();
  }
  if (has_cron_bit(cron.weekdays, 7)) cron.weekdays = (cron.weekdays & ~cron_bit(7)) | cron_bit(0);
  const auto is_restricted = [](const cron_word& word) {
    return word.text != "*" && word.text != "*/1" && word.text != "?";
  };
  cron.needs_either_day = is_restricted(words[2]) && is_restricted(words[4]);
  if (has_possible_date(cron)) return cron;
  return error{errc::invalid_parameter,
               "The cron expression never matches: none of its months has the day at position " +
                   std::to_string(words[2].offset + 1) + "."};
}

std::optional<instant> next_cron_time(const cron_expression& cron, const cctz::time_zone& zone, instant after) {
  const cctz::civil_second local = zone.lookup(cctz::time_point<cctz::seconds>(cctz::seconds(after.ms / 1000))).cs;
  const bool matches_every_hour = cron.hours == cron_bit(24) - 1;
  const auto repeated = matches_every_hour ? next_repeated_time(cron, zone, local, after) : std::nullopt;
  // This loop continues only within a gap, or during the second pass of a repeated period.
  for (auto match = first_cron_match(cron, cctz::civil_minute(local) + 1); match;
       match = first_cron_match(cron, *match + 1)) {
    const auto found = zone.lookup(cctz::civil_second(*match));
    if (matches_every_hour && found.kind == cctz::time_zone::civil_lookup::SKIPPED) continue;
    const instant due = instant_of(found.kind == cctz::time_zone::civil_lookup::SKIPPED ? found.trans : found.pre);
    if (due > after) return std::min(due, repeated.value_or(due));
  }
  return repeated;
}

} // namespace burrow::schedules
