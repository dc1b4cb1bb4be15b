#include "actors/filters/json_tree.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/text/json_scan.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>

namespace burrow::filters {
namespace {

constexpr std::uint64_t parse_units_per_byte = 2, parse_units_per_node = 24;

json_kind kind_starting_with(char first) {
  switch (first) {
  case '{': return json_kind::object;
  case '[': return json_kind::array;
  case '"': return json_kind::string;
  case 't':
  case 'f': return json_kind::boolean;
  case 'n': return json_kind::null;
  default: return json_kind::number;
  }
}

} // namespace

std::optional<json_tree> json_tree::parse(std::string_view text, work_budget& budget) {
  if (!budget.spend(parse_units_per_byte * text.size()) || !utf8_is_valid(text)) return std::nullopt;
  json_tree tree;
  tree.text_ = text;
  json_scan scan{tree.text_};
  scan.space();
  if (!tree.read_value(scan, {}, 0, budget)) return std::nullopt;
  scan.space();
  if (!scan.done()) return std::nullopt;
  return tree;
}

std::vector<json_tree::node> json_tree::children(node at) const {
  std::vector<node> found;
  for (node child = at + 1; child < end(at); child = end(child)) found.push_back(child);
  return found;
}

json_tree::extent json_tree::read_since(const char* from, const json_scan& scan) const {
  return {static_cast<std::uint32_t>(from - text_.data()), static_cast<std::uint32_t>(scan.at() - from)};
}

std::optional<json_tree::extent> json_tree::read_string(json_scan& scan) {
  const char* const from = scan.at();
  if (!scan.string()) return std::nullopt;
  const extent literal = read_since(from, scan);
  if (view(literal).find('\\') == std::string_view::npos) return extent{literal.from + 1, literal.size - 2};
  const std::string plain = json_unquoted(view(literal)); // never longer than the literal
  std::ranges::copy(plain, text_.data() + literal.from);
  return extent{literal.from, static_cast<std::uint32_t>(plain.size())};
}

bool json_tree::read_value(json_scan& scan, extent name, std::size_t depth, work_budget& budget) {
  if (!budget.spend(parse_units_per_node)) return false;
  const auto at = static_cast<node>(nodes_.size());
  const json_kind found = kind_starting_with(scan.peek());
  nodes_.push_back({.key = name, .kind = found});
  if (found == json_kind::string) {
    const auto content = read_string(scan);
    if (!content) return false;
    nodes_[at].text = *content;
  } else if (is_leaf(at)) {
    const char* const from = scan.at();
    if (!scan.value()) return false;
    nodes_[at].text = read_since(from, scan);
  } else if (depth >= limits::json_depth_max || !read_children(scan, found == json_kind::object, depth + 1, budget)) {
    return false;
  }
  nodes_[at].end = static_cast<node>(nodes_.size());
  return true;
}

bool json_tree::read_children(json_scan& scan, bool is_object, std::size_t depth, work_budget& budget) {
  const char close = is_object ? '}' : ']';
  if (!scan.take(is_object ? '{' : '[')) return false;
  if (scan.take(close)) return true;
  do {
    const auto name = is_object ? read_string(scan) : std::optional(extent{});
    if (!name || (is_object && !scan.take(':')) || !read_value(scan, *name, depth, budget)) return false;
  } while (scan.take(','));
  return scan.take(close);
}

long double rounded_number(std::string_view text) {
  using number_limits = std::numeric_limits<long double>;
  if (text.starts_with('+')) text.remove_prefix(1);
  long double value = 0;
  const auto [stop, failure] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (failure == std::errc::result_out_of_range) {
    const bool is_negative = text.starts_with('-');
    const auto exponent = text.find_first_of("eE");
    const bool is_tiny = exponent != std::string_view::npos ? text.substr(exponent + 1).starts_with('-')
                                                            : text.substr(is_negative ? 1 : 0).starts_with("0.");
    if (is_tiny) return 0;
    return is_negative ? -number_limits::infinity() : number_limits::infinity();
  }
  if (failure != std::errc{} || stop != text.data() + text.size()) return number_limits::quiet_NaN();
  // Larger numbers have no more than six decimal places, and scaling would round their last digits.
  constexpr long double scale = 1e6L, exact_below = 9e12L;
  return std::fabs(value) < exact_below ? std::round(value * scale) / scale : value;
}

} // namespace burrow::filters
