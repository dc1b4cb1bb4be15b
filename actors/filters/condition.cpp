#include "actors/filters/condition.hpp"

#include <algorithm>

namespace burrow::filters {
namespace {

constexpr std::uint64_t units_per_test = 8, units_per_conversion = 150;
constexpr std::size_t address_text_max = 45;

/// Applies tests to one value, and converts it to a number at most once.
class value_tester {
 public:
  value_tester(json_leaf value, work_budget& budget)
      : value_(value)
      , budget_(budget) {}

  bool operator()(const exact_value& test) { return value_.kind == test.kind && equals(value_.text, test.text); }

  bool operator()(const caseless_text& test) {
    const auto lowered = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return is_string() && value_.text.size() == test.lower.size() && budget_.spend(test.lower.size()) &&
           std::ranges::equal(value_.text, test.lower, {}, lowered);
  }

  /// The leftmost place for a segment leaves the most room for the others, so nothing is tried twice.
  bool operator()(const text_pattern& test) {
    if (!is_string()) return false;
    std::string_view rest = value_.text;
    const std::string &first = test.segments.front(), &last = test.segments.back();
    if (test.segments.size() == 1) return equals(rest, first);
    if (rest.size() < first.size() + last.size() || !equals(rest.substr(0, first.size()), first) ||
        !equals(rest.substr(rest.size() - last.size()), last))
      return false;
    rest = rest.substr(first.size(), rest.size() - first.size() - last.size());
    return std::all_of(test.segments.begin() + 1, test.segments.end() - 1,
                       [&](const std::string& segment) { return skip_past(rest, segment); });
  }

  bool operator()(const number_interval& test) {
    if (value_.kind != json_kind::number) return false;
    if (!number_) {
      if (!budget_.spend(units_per_conversion + units_per_test * value_.text.size())) return false;
      number_ = rounded_number(value_.text);
    }
    const long double number = *number_;
    return (test.includes_low ? number >= test.low : number > test.low) &&
           (test.includes_high ? number <= test.high : number < test.high);
  }

  bool operator()(const address_block& test) {
    const std::string_view text = value_.text;
    if (!is_string() || text.size() > address_text_max || !budget_.spend(units_per_conversion)) return false;
    const bool is_plain = text.find('%') == std::string_view::npos && text.find('\0') == std::string_view::npos;
    if (!is_plain || (text.find(':') != std::string_view::npos) != test.is_ipv6) return false;
    const auto address = parse_ip_address(text);
    return address && test.network.contains(*address);
  }

  bool operator()(const any_content&) const { return value_.kind != json_kind::null && !value_.text.empty(); }

 private:
  [[nodiscard]] bool is_string() const { return value_.kind == json_kind::string; }

  bool equals(std::string_view text, std::string_view wanted) {
    return text.size() == wanted.size() && budget_.spend(wanted.size()) && text == wanted;
  }

  /// Removes everything up to the end of the first occurrence. The segment is not empty.
  bool skip_past(std::string_view& rest, std::string_view segment) {
    for (;;) {
      const std::size_t at = rest.find(segment.front());
      if (!budget_.spend(units_per_test + std::min(at, rest.size()) / 8) || at == std::string_view::npos) return false;
      rest.remove_prefix(at);
      const bool is_found = equals(rest.substr(0, segment.size()), segment);
      rest.remove_prefix(is_found ? segment.size() : 1);
      if (is_found) return true;
    }
  }

  json_leaf value_;
  work_budget& budget_;
  std::optional<long double> number_;
};

} // namespace

bool holds_for_any(const std::vector<condition>& conditions, json_leaf value, work_budget& budget) {
  value_tester tester(value, budget);
  const auto passes = [&](const value_test& test) { return budget.spend(units_per_test) && std::visit(tester, test); };
  return std::ranges::any_of(conditions, [&](const condition& one) {
    return budget.spend(1) && !one.wants_missing && std::ranges::any_of(one.tests, passes) != one.is_negated;
  });
}

std::size_t bytes_of(const condition& compiled) {
  std::size_t bytes = sizeof(condition) + compiled.tests.capacity() * sizeof(value_test);
  for (const value_test& test : compiled.tests) {
    if (const auto* const exact = std::get_if<exact_value>(&test)) bytes += exact->text.size();
    if (const auto* const caseless = std::get_if<caseless_text>(&test)) bytes += caseless->lower.size();
    if (const auto* const pattern = std::get_if<text_pattern>(&test))
      for (const auto& segment : pattern->segments) bytes += sizeof(std::string) + segment.size();
  }
  return bytes;
}

} // namespace burrow::filters
