// The last lines of this node's audit log, for /admin/v1/audit. Pure but for the file.
#pragma once

#include "actors/gateway/api/problem.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <variant>

namespace burrow {

inline constexpr std::size_t audit_read_bytes_max = std::size_t{16} << 20; ///< of the end of the log
inline constexpr std::uint64_t audit_lines_max = 1000;

struct audit_choice {
  std::string since; ///< RFC 3339, in UTC; empty: all
  std::string about; ///< stands anywhere in the line, in any case of letters
  std::size_t limit = 100;
  // For the next page: leave out later entries, and the newest `skip` entries at exactly this time.
  std::string until{};
  std::size_t skip = 0;
};
/// Newest first. `text` may begin in the middle of a line, and lines that are none are left out.
[[nodiscard]] nlohmann::ordered_json audit_entries(std::string_view text, const audit_choice& what);
/// From the parameters since, about and limit.
[[nodiscard]] std::variant<audit_choice, problem> parse_audit_choice(std::string_view query);
/// Reads audit.log and then the rotated files audit.log.1, audit.log.2 and so on, up to audit_read_bytes_max in total.
[[nodiscard]] nlohmann::ordered_json read_audit_entries(const std::string& directory, const audit_choice& what);

} // namespace burrow
