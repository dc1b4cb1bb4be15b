// The last lines of this node's audit log, for /admin/v1/audit. Pure but for the file.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "cluster/codec/admin_query.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <variant>

namespace burrow {

inline constexpr std::size_t audit_read_bytes_max = std::size_t{16} << 20; ///< of the end of the log
inline constexpr std::uint64_t audit_lines_max = 1000;

using audit_choice = codec::audit_query;
/// Newest first. `text` may begin in the middle of a line, and lines that are none are left out.
[[nodiscard]] nlohmann::ordered_json audit_entries(std::string_view text, const audit_choice& what);
/// From the parameters since, about and limit.
[[nodiscard]] std::variant<audit_choice, problem> parse_audit_choice(std::string_view query);
/// Reads audit.log and then its archived and renamed predecessors, up to audit_read_bytes_max in total.
[[nodiscard]] nlohmann::ordered_json read_audit_entries(const std::string& directory, const audit_choice& what);
/// Whether the log has older entries than read_audit_entries() reaches.
[[nodiscard]] bool is_audit_log_truncated(const std::string& directory);

} // namespace burrow
