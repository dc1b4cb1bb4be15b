// Where a page of /admin/v1/audit has ended. Times have whole seconds, so it also counts each node's entries in the
// last second. Such a position stays valid while nodes append entries or rotate their files. Pure.
#pragma once

#include "node/admin/common/audit_lines.hpp"

#include <map>
#include <optional>

namespace burrow {

class audit_cursor {
 public:
  /// An empty text is the start. Nothing if the text is not from text().
  [[nodiscard]] static std::optional<audit_cursor> parse(std::string_view text);
  /// TIME, followed by ",COUNT:NODE" for each node.
  [[nodiscard]] std::string text() const;

  /// Moves past these entries, which are ordered newest first.
  void advance(const nlohmann::ordered_json& entries);
  /// The query for the following entries of a node. `node` is empty if the entries name none.
  [[nodiscard]] audit_choice query_for(const std::string& node, audit_choice query) const;

 private:
  std::string time_;
  std::map<std::string, std::uint64_t> counts_; ///< by node
};

} // namespace burrow
