// One element of the list under a key of a policy: how it is read, and whether it holds for a value.
#pragma once

#include "actors/filters/json_tree.hpp"
#include "actors/text/ip_network.hpp"

#include <limits>
#include <variant>

namespace burrow::filters {

/// A string, true, false or null.
struct exact_value {
  json_kind kind = json_kind::string;
  std::string text;
};
struct caseless_text {
  std::string lower;
};
/// The texts between the stars of a wildcard. A prefix or a suffix has two, of which one is empty.
struct text_pattern {
  std::vector<std::string> segments;
};
/// A single number is a range too.
struct number_interval {
  long double low = -std::numeric_limits<long double>::infinity(), high = std::numeric_limits<long double>::infinity();
  bool includes_low = true, includes_high = true;
};
struct address_block {
  ip_network network;
  bool is_ipv6 = false;
};
struct any_content {};
using value_test = std::variant<exact_value, caseless_text, text_pattern, number_interval, address_block, any_content>;

struct condition {
  std::vector<value_test> tests{}; ///< it holds for a value that passes one of them
  bool is_negated = false;         ///< or else for a value that passes none
  bool wants_missing = false;      ///< it holds for no value, but if there is none
};

/// Error: invalid_parameter, as for check_policy().
[[nodiscard]] result<condition> read_condition(const json_tree& policy, json_tree::node at);
/// The result means nothing once the budget is exceeded.
[[nodiscard]] bool holds_for_any(const std::vector<condition>& conditions, json_leaf value, work_budget& budget);
/// About the memory that it uses.
[[nodiscard]] std::size_t bytes_of(const condition& compiled);

/// A refusal of a policy.
[[nodiscard]] inline error invalid_policy(std::string reason) { return {errc::invalid_parameter, std::move(reason)}; }
/// The start of a text from a policy, for such a refusal.
[[nodiscard]] std::string policy_excerpt(std::string_view text);

} // namespace burrow::filters
