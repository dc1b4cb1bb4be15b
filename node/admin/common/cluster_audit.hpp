// The audit logs of all nodes as one list, for /admin/v1/audit?all_nodes=true.
#pragma once

#include "node/admin/common/audit_cursor.hpp"
#include "node/admin/common/other_nodes.hpp"

namespace burrow {

/// A longer filter might not fit into a query to another node.
inline constexpr std::size_t audit_about_bytes_max = 600;

/// The query for the entries that follow those already `received` from a node.
[[nodiscard]] audit_choice next_audit_query(audit_choice query, const nlohmann::ordered_json& received);
/// As many of this node's entries as fit into one message: {"entries": [...], "more": ..., "truncated": ...}.
[[nodiscard]] std::string reply_to_audit_query(const std::string& directory, const audit_choice& query);

/// Merges the entries of each node, by name, and adds the field `node` to them. Newest first.
[[nodiscard]] nlohmann::ordered_json merge_audit_entries(std::map<std::string, nlohmann::ordered_json> by_node,
                                                         std::size_t limit);

/// {"entries": [...], "missing": [the nodes that did not respond, or run a version without this query]}. Blocks.
[[nodiscard]] nlohmann::ordered_json read_cluster_audit(const other_nodes& others, const cluster_groups& cluster,
                                                        node_id self, const std::string& directory,
                                                        const audit_choice& what, const audit_cursor& after);
/// Adds `next` to a full page, and `truncated` to the last one if a log has older entries than were searched.
[[nodiscard]] nlohmann::ordered_json with_audit_continuation(nlohmann::ordered_json page, const audit_choice& what,
                                                             audit_cursor after, bool is_truncated);

} // namespace burrow
