// Clients and public test suites compare the reasons with those of Amazon SNS, so they keep its wording.
#include "actors/filters/condition.hpp"
#include "cluster/base/utf8.hpp"

#include <algorithm>
#include <cmath>

namespace burrow::filters {
namespace {

using tree_node = json_tree::node;

result<long double> read_policy_number(const json_tree& policy, tree_node at) {
  const std::string_view text = policy.leaf(at).text;
  const long double value = rounded_number(text);
  // Clients read a policy with doubles.
  if (std::fabs(value) > 1e300L) return invalid_policy("The number " + policy_excerpt(text) + " is out of range");
  return value;
}

result<value_test> read_literal(const json_tree& policy, tree_node at) {
  const json_leaf value = policy.leaf(at);
  if (value.kind != json_kind::number) return value_test{exact_value{value.kind, std::string(value.text)}};
  const auto number = read_policy_number(policy, at);
  if (!number) return number.error();
  return value_test{number_interval{*number, *number}};
}

text_pattern read_wildcard(std::string_view text) {
  text_pattern pattern{{std::string()}};
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == '*' || text[i + 1] == '\\');
    if (is_escape)
      pattern.segments.back() += text[++i];
    else if (text[i] != '*')
      pattern.segments.back() += text[i];
    else if (pattern.segments.size() == 1 || !pattern.segments.back().empty())
      pattern.segments.emplace_back();
  }
  return pattern;
}

result<value_test> read_address_block(std::string_view text) {
  if (std::ranges::count(text, '/') != 1) return invalid_policy("Malformed CIDR, one '/' required");
  const std::string_view address = text.substr(0, text.find('/')), width = text.substr(address.size() + 1);
  if (width.empty() || width.find_first_not_of("0123456789") != std::string_view::npos)
    return invalid_policy("Malformed CIDR, mask bits must be an integer");
  if (address.find_first_not_of("0123456789abcdefABCDEF:.") != std::string_view::npos || !parse_ip_address(address))
    return invalid_policy("Nonstandard IP address: " + policy_excerpt(address));
  const bool is_ipv6 = address.find(':') != std::string_view::npos;
  const auto network = ip_network::parse(text);
  if (!network) return invalid_policy(is_ipv6 ? "IPv6 mask bits must be <= 128" : "IPv4 mask bits must be <= 32");
  return value_test{address_block{*network, is_ipv6}};
}

bool is_pattern_operator(std::string_view name) { return name == "prefix" || name == "suffix" || name == "wildcard"; }

/// `at` is the operand of an operator that takes a string.
result<value_test> read_text_operator(const json_tree& policy, tree_node at) {
  const std::string_view name = policy.key(at);
  if (policy.kind(at) != json_kind::string) // Amazon calls a CIDR block a prefix here
    return invalid_policy(std::string(name == "cidr" ? "prefix" : name) + " match pattern must be a string");
  std::string text(policy.leaf(at).text);
  if (name == "prefix") return value_test{text_pattern{{text, std::string()}}};
  if (name == "suffix") return value_test{text_pattern{{std::string(), text}}};
  if (name == "wildcard") return value_test{read_wildcard(text)};
  if (name == "cidr") return read_address_block(text);
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return value_test{caseless_text{std::move(text)}};
}

/// Applies the operator `terms[first]` and its operand.
result<void> narrow_interval(const json_tree& policy, const std::vector<tree_node>& terms, std::size_t first,
                             number_interval& interval) {
  const std::string name(policy.leaf(terms[first]).text);
  if (first + 1 == terms.size() || policy.kind(terms[first + 1]) != json_kind::number)
    return invalid_policy("Value of " + (name == "=" ? "equals" : name) + " must be numeric");
  const auto limit = read_policy_number(policy, terms[first + 1]);
  if (!limit) return limit.error();
  if (!name.starts_with('<')) {
    interval.low = *limit;
    interval.includes_low = name.ends_with('=');
  }
  if (!name.starts_with('>')) {
    interval.high = *limit;
    interval.includes_high = name.ends_with('=');
  }
  return {};
}

result<value_test> read_numeric(const json_tree& policy, tree_node at) {
  if (policy.kind(at) != json_kind::array) return invalid_policy("Value of numeric must be an array.");
  const auto terms = policy.children(at);
  if (terms.empty()) return invalid_policy("Invalid member in numeric match: ]");
  const json_leaf first = policy.leaf(terms[0]);
  if (first.kind != json_kind::string)
    return invalid_policy("Invalid member in numeric match: " + policy_excerpt(first.text));
  const bool is_lower = first.text == ">" || first.text == ">=";
  if (!is_lower && first.text != "=" && first.text != "<" && first.text != "<=")
    return invalid_policy("Unrecognized numeric range operator: " + policy_excerpt(first.text));
  number_interval interval;
  if (const auto read = narrow_interval(policy, terms, 0, interval); !read) return read.error();
  if (terms.size() == 2) return value_test{interval};
  if (!is_lower) return invalid_policy("Too many elements in numeric expression");
  const json_leaf second = policy.leaf(terms[2]);
  if (second.kind != json_kind::string)
    return invalid_policy("Bad value in numeric range: " + policy_excerpt(second.text));
  if (second.text != "<" && second.text != "<=")
    return invalid_policy("Bad numeric range operator: " + policy_excerpt(second.text));
  if (const auto read = narrow_interval(policy, terms, 2, interval); !read) return read.error();
  if (interval.low >= interval.high) return invalid_policy("Bottom must be less than top");
  if (terms.size() > 4) return invalid_policy("Too many terms in numeric range expression");
  return value_test{interval};
}

result<condition> condition_of(result<value_test> test, bool is_negated = false) {
  if (!test) return test.error();
  return condition{{std::move(test).value()}, is_negated};
}

result<condition> read_anything_but(const json_tree& policy, tree_node at) {
  const auto members = policy.is_leaf(at) ? std::vector{at} : policy.children(at);
  if (policy.kind(at) == json_kind::object) {
    if (members.size() != 1) return invalid_policy("Only one key allowed in match expression");
    if (!is_pattern_operator(policy.key(members[0])))
      return invalid_policy("Unsupported anything-but pattern: " + policy_excerpt(policy.key(members[0])));
    return condition_of(read_text_operator(policy, members[0]), true);
  }
  if (members.empty()) return invalid_policy("Empty arrays are not allowed");
  condition excluded{.is_negated = true};
  for (const tree_node member : members) {
    if (policy.kind(member) != json_kind::string && policy.kind(member) != json_kind::number)
      return invalid_policy("Value of anything-but must be an array or single string/number value.");
    auto test = read_literal(policy, member);
    if (!test) return test.error();
    excluded.tests.push_back(std::move(test).value());
  }
  return excluded;
}

} // namespace

std::string policy_excerpt(std::string_view text) {
  std::string shown(utf8_prefix(text, 64));
  // XML cannot carry control characters.
  std::ranges::replace_if(
      shown, [](char c) { return static_cast<unsigned char>(c) < 0x20; }, '?');
  return shown;
}

result<condition> read_condition(const json_tree& policy, json_tree::node at) {
  if (policy.is_leaf(at)) return condition_of(read_literal(policy, at));
  if (policy.kind(at) == json_kind::array)
    return invalid_policy("Match value must be String, number, true, false, or null");
  const auto members = policy.children(at);
  if (members.empty()) return invalid_policy("Empty objects are not allowed");
  if (members.size() > 1) return invalid_policy("Only one key allowed in match expression");
  const tree_node operand = members[0];
  const std::string_view name = policy.key(operand);
  if (is_pattern_operator(name) || name == "equals-ignore-case" || name == "cidr")
    return condition_of(read_text_operator(policy, operand));
  if (name == "numeric") return condition_of(read_numeric(policy, operand));
  if (name == "anything-but") return read_anything_but(policy, operand);
  if (name != "exists") return invalid_policy("Unrecognized match type " + policy_excerpt(name));
  if (policy.kind(operand) != json_kind::boolean)
    return invalid_policy("exists match pattern must be either true or false.");
  if (policy.leaf(operand).text == "false") return condition{.wants_missing = true};
  return condition{{value_test{any_content{}}}};
}

} // namespace burrow::filters
