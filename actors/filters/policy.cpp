#include "actors/filters/policy.hpp"

#include <algorithm>

namespace burrow::filters {
namespace {

constexpr std::uint64_t units_per_visit = 4;

/// Looks for a value of one field that meets one of its conditions. It visits each node at most once.
class field_search {
 public:
  field_search(const policy::field& field, work_budget& budget)
      : field_(field)
      , budget_(budget) {}

  bool test(json_leaf value) {
    has_value_ = true;
    return holds_for_any(field_.conditions, value, budget_);
  }

  /// `matched` is the length of the path to this node with a final dot, so it exceeds the field's path at the end.
  bool descend(const json_tree& tree, json_tree::node at, std::size_t matched) {
    const std::string_view path = field_.path;
    const bool is_at_end = matched > path.size();
    if (tree.is_leaf(at)) return is_at_end && test(tree.leaf(at));
    const bool is_array = tree.kind(at) == json_kind::array;
    if (!is_array && is_at_end) return false;
    for (auto child = at + 1; child < tree.end(at) && budget_.spend(units_per_visit); child = tree.end(child)) {
      if (!is_array && !is_next_key(tree.key(child), path.substr(matched))) continue;
      if (descend(tree, child, is_array ? matched : matched + tree.key(child).size() + 1)) return true;
    }
    return false;
  }

  /// After a search without a result.
  [[nodiscard]] bool holds_as_missing() const { return field_.accepts_missing && !has_value_; }

 private:
  /// A key of the body may contain dots too.
  bool is_next_key(std::string_view key, std::string_view rest) {
    const bool ends_at_dot = key.size() == rest.size() || (key.size() < rest.size() && rest[key.size()] == '.');
    return ends_at_dot && budget_.spend(key.size()) && rest.starts_with(key);
  }

  const policy::field& field_;
  work_budget& budget_;
  bool has_value_ = false;
};

bool holds_in_attributes(const policy::field& field, message_attributes& attributes, work_budget& budget) {
  using value_type = filter_attribute::value_type;
  const auto all = attributes.all();
  const filter_attribute* const found = attributes.find(field.path, budget);
  if (found == nullptr) return field.accepts_missing && !all.empty();
  field_search search(field, budget);
  if (found->type == value_type::string) return search.test({json_kind::string, found->value});
  if (found->type == value_type::number) return search.test({json_kind::number, found->value});
  const json_tree* const array = attributes.array_at(static_cast<std::size_t>(found - all.data()), budget);
  if (array != nullptr && search.descend(*array, 0, field.path.size() + 1)) return true;
  return search.holds_as_missing() && all.size() > 1;
}

template <class Holds>
bool clause_holds(const policy::clause& clause, const Holds& field_holds) {
  const auto branch_holds = [&](const policy::clause& branch) -> bool { return clause_holds(branch, field_holds); };
  return std::ranges::all_of(clause.fields, field_holds) &&
         std::ranges::all_of(clause.choices, [&](const std::vector<policy::clause>& branches) -> bool {
           return std::ranges::any_of(branches, branch_holds);
         });
}

} // namespace

const filter_attribute* message_attributes::find(std::string_view key, work_budget& budget) const {
  if (!budget.spend(units_per_visit + attributes_.size() * (units_per_visit + key.size() / 8))) return nullptr;
  auto found = std::ranges::find(attributes_, key, &filter_attribute::name);
  if (found == attributes_.end() && spelling_ == names::folded) {
    const auto to_lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    found = std::ranges::find_if(attributes_, [&](const filter_attribute& one) {
      return one.name.size() == key.size() && budget.spend(key.size()) &&
             std::ranges::equal(key, one.name, {}, to_lower);
    });
  }
  return found == attributes_.end() ? nullptr : &*found;
}

const json_tree* message_attributes::array_at(std::size_t index, work_budget& budget) {
  parsed_array& array = arrays_.at(index);
  if (!array.is_parsed && attributes_[index].type == filter_attribute::value_type::json_array)
    array.tree = json_tree::parse(attributes_[index].value, budget);
  array.is_parsed = true;
  return array.tree && array.tree->kind(0) == json_kind::array ? &*array.tree : nullptr;
}

bool policy::matches(message_attributes& attributes, work_budget& budget) const {
  return clause_holds(root_, [&](const field& one) { return holds_in_attributes(one, attributes, budget); });
}

bool policy::matches(const json_tree& body, work_budget& budget) const {
  return body.kind(0) == json_kind::object && clause_holds(root_, [&](const field& one) {
           field_search search(one, budget);
           return budget.spend(units_per_visit) && (search.descend(body, 0, 0) || search.holds_as_missing());
         });
}

} // namespace burrow::filters
