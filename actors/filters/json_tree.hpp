// A JSON text as a flat list of nodes, for policies and for the bodies that they look at. Unlike nlohmann::json, it is
// built in a few nanoseconds per byte, and its cost can be limited.
#pragma once

#include "cluster/routing/topics/filter_set.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {
class json_scan;
}

namespace burrow::filters {

using publishing::work_budget;

enum class json_kind : std::uint8_t { null, boolean, number, string, array, object };

/// A value that is neither an array nor an object. The text of a string has no quotes and no escapes.
struct json_leaf {
  json_kind kind = json_kind::null;
  std::string_view text{};
};

class json_tree {
 public:
  /// The root is 0. The children of a node follow it, each with its own descendants.
  using node = std::uint32_t;

  /// Nothing if the text is not JSON, is too deep, or exceeds the budget.
  [[nodiscard]] static std::optional<json_tree> parse(std::string_view text, work_budget& budget);

  [[nodiscard]] json_kind kind(node at) const { return nodes_[at].kind; }
  [[nodiscard]] bool is_leaf(node at) const { return kind(at) < json_kind::array; }
  [[nodiscard]] json_leaf leaf(node at) const { return {kind(at), view(nodes_[at].text)}; }
  /// Of a member of an object.
  [[nodiscard]] std::string_view key(node at) const { return view(nodes_[at].key); }
  /// The node after its last descendant: its next sibling, if it has one.
  [[nodiscard]] node end(node at) const { return nodes_[at].end; }
  [[nodiscard]] std::vector<node> children(node at) const;

 private:
  struct extent {
    std::uint32_t from = 0, size = 0;
  };
  struct entry {
    extent key{}, text{};
    node end = 0;
    json_kind kind = json_kind::null;
  };

  [[nodiscard]] std::string_view view(extent part) const { return {text_.data() + part.from, part.size}; }
  [[nodiscard]] bool read_value(json_scan& scan, extent name, std::size_t depth, work_budget& budget);
  [[nodiscard]] bool read_children(json_scan& scan, bool is_object, std::size_t depth, work_budget& budget);
  [[nodiscard]] std::optional<extent> read_string(json_scan& scan);
  [[nodiscard]] extent read_since(const char* from, const json_scan& scan) const;

  std::string text_; ///< strings are unescaped in place
  std::vector<entry> nodes_;
};

/// The value of a decimal number, rounded to six decimal places. One that is out of range becomes infinite, and other
/// text becomes NaN.
[[nodiscard]] long double rounded_number(std::string_view text);

} // namespace burrow::filters
