#include "actors/filters/policy.hpp"
#include "actors/filters/policy_text.hpp"
#include "actors/text/json_limits.hpp"
#include "actors/text/json_scan.hpp"

#include <algorithm>
#include <set>

namespace burrow::filters {
namespace {

constexpr std::size_t top_level_keys_max = 5, policy_complexity_max = 150, policy_path_bytes_max = 1024;
/// Responses and exported files add a few levels around a policy, and must still be readable.
constexpr std::size_t policy_levels_max = json_levels_max - 8;

/// Each function adds to a clause, and returns the complexity of what it has added.
class clause_reader {
 public:
  clause_reader(const json_tree& tree, queue::filter_scope scope)
      : tree_(tree)
      , scope_(scope) {}

  /// `prefix` is empty or ends with a dot. `depth` is that of the object's keys, from 1.
  result<std::size_t> read_object(json_tree::node at, const std::string& prefix, std::size_t depth,
                                  policy::clause& into) {
    const auto members = tree_.children(at);
    if (members.empty()) return invalid_policy("Empty objects are not allowed");
    std::set<std::string_view> keys;
    std::size_t complexity = 1;
    for (const json_tree::node member : members) {
      if (!keys.insert(tree_.key(member)).second)
        return invalid_policy('"' + policy_excerpt(tree_.key(member)) + "\" occurs more than once");
      const auto factor = read_member(member, prefix, depth, into);
      if (!factor) return factor.error();
      complexity *= *factor;
      if (complexity > policy_complexity_max) return too_complex();
    }
    return complexity;
  }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  static error too_complex() { return invalid_policy("Filter policy is too complex"); }

  result<std::size_t> read_member(json_tree::node at, const std::string& prefix, std::size_t depth,
                                  policy::clause& into) {
    const std::string_view key = tree_.key(at);
    if (tree_.is_leaf(at)) return invalid_policy('"' + policy_excerpt(key) + "\" must be an object or an array");
    if (is_choice(at)) return read_choice(at, prefix, depth, into.choices.emplace_back());
    if (prefix.size() + key.size() > policy_path_bytes_max)
      return invalid_policy("A key can not be longer than 1024 bytes, including the keys around it");
    std::string path = prefix + std::string(key);
    if (tree_.kind(at) == json_kind::array)
      return read_field(at, depth, into.fields.emplace_back(policy::field{std::move(path)}));
    if (scope_ == queue::filter_scope::attributes)
      return invalid_policy("Filter policy scope MessageAttributes does not support nested filter policy");
    return read_object(at, path + '.', depth + 1, into);
  }

  /// With any other value, `$or` is an ordinary key.
  [[nodiscard]] bool is_choice(json_tree::node at) const {
    if (tree_.key(at) != "$or" || tree_.kind(at) != json_kind::array) return false;
    const auto branches = tree_.children(at);
    const auto is_object = [this](json_tree::node branch) { return tree_.kind(branch) == json_kind::object; };
    return branches.size() >= 2 && std::ranges::all_of(branches, is_object);
  }

  result<std::size_t> read_choice(json_tree::node at, const std::string& prefix, std::size_t depth,
                                  std::vector<policy::clause>& branches) {
    std::size_t complexity = 0;
    for (const json_tree::node branch : tree_.children(at)) {
      const auto term = read_object(branch, prefix, depth, branches.emplace_back());
      if (!term) return term.error();
      complexity += *term;
      if (complexity > policy_complexity_max) return too_complex();
      bytes_ += sizeof(policy::clause);
    }
    return complexity;
  }

  result<std::size_t> read_field(json_tree::node at, std::size_t depth, policy::field& field) {
    const auto elements = tree_.children(at);
    if (elements.empty()) return invalid_policy("Empty arrays are not allowed");
    if (elements.size() * depth > policy_complexity_max) return too_complex();
    bytes_ += sizeof(policy::field) + field.path.size();
    for (const json_tree::node element : elements) {
      auto read = read_condition(tree_, element);
      if (!read) return read.error();
      bytes_ += bytes_of(*read);
      field.accepts_missing = field.accepts_missing || read->wants_missing;
      field.conditions.push_back(std::move(read).value());
    }
    return elements.size() * depth;
  }

  const json_tree& tree_;
  queue::filter_scope scope_;
  std::size_t bytes_ = 0;
};

} // namespace

result<policy> policy::compile(std::string_view text, queue::filter_scope scope) {
  if (text.size() > queue::filter_bytes_max) return invalid_policy("Filter policy can not be larger than 32 KiB");
  if (find_json_excess(text, {.levels = policy_levels_max}) != json_excess::none)
    return invalid_policy("Filter policy can not be nested more than " + std::to_string(policy_levels_max) + " levels");
  work_budget unlimited{std::numeric_limits<std::uint64_t>::max()};
  const auto tree = json_tree::parse(text, unlimited);
  if (!tree) return invalid_policy("failed to parse JSON.");
  if (tree->kind(0) != json_kind::object) return invalid_policy("Filter is not an object");
  if (tree->children(0).size() > top_level_keys_max)
    return invalid_policy("Filter policy can not have more than 5 keys");
  policy compiled;
  clause_reader reader(*tree, scope);
  if (const auto complexity = reader.read_object(0, {}, 1, compiled.root_); !complexity) return complexity.error();
  compiled.bytes_ = sizeof(policy) + reader.bytes();
  return compiled;
}

bool is_empty_policy(std::string_view text) {
  json_scan scan{text};
  return text.empty() || (scan.take('{') && scan.take('}') && scan.done());
}

result<void> check_policy(std::string_view text, queue::filter_scope scope) {
  if (is_empty_policy(text)) return {};
  const auto compiled = policy::compile(text, scope);
  if (!compiled) return compiled.error();
  return {};
}

} // namespace burrow::filters
