// A compiled filter policy, and the two things that it can look at.
#pragma once

#include "actors/filters/condition.hpp"
#include "cluster/queue/types/topic.hpp"

#include <span>

namespace burrow::filters {

/// The attributes of one message. The arrays among them are parsed when a policy first names them.
class message_attributes {
 public:
  /// The native API converts the names of metadata to lower case, so a key also finds its lower-case form there.
  enum class names : std::uint8_t { exact, folded };

  explicit message_attributes(std::span<const filter_attribute> attributes, names spelling = names::exact)
      : attributes_(attributes)
      , arrays_(attributes.size())
      , spelling_(spelling) {}

  [[nodiscard]] std::span<const filter_attribute> all() const { return attributes_; }
  /// Null if the message has no attribute for this key of a policy.
  [[nodiscard]] const filter_attribute* find(std::string_view key, work_budget& budget) const;
  /// Null if that attribute is not a JSON array.
  [[nodiscard]] const json_tree* array_at(std::size_t index, work_budget& budget);

 private:
  struct parsed_array {
    bool is_parsed = false;
    std::optional<json_tree> tree{};
  };
  std::span<const filter_attribute> attributes_;
  std::vector<parsed_array> arrays_;
  names spelling_;
};

class policy {
 public:
  /// Error: invalid_parameter, as for check_policy(). An empty policy is refused too.
  [[nodiscard]] static result<policy> compile(std::string_view text, queue::filter_scope scope);

  /// The result of these two means nothing once the budget is exceeded.
  [[nodiscard]] bool matches(message_attributes& attributes, work_budget& budget) const;
  [[nodiscard]] bool matches(const json_tree& body, work_budget& budget) const;
  /// About the memory that it uses.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  struct field {
    std::string path; ///< its keys, joined by dots
    std::vector<condition> conditions{};
    bool accepts_missing = false;
  };
  /// Holds if all its fields do, and one branch of each choice.
  struct clause {
    std::vector<field> fields{};
    std::vector<std::vector<clause>> choices{};
  };

 private:
  clause root_;
  std::size_t bytes_ = 0;
};

} // namespace burrow::filters
