// The last lines of this node's audit log, for /admin/v1/audit. Pure but for the file.
#pragma once

#include "actors/gateway/api/problem.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <variant>

namespace burrow {

inline constexpr std::size_t audit_read_bytes_max = std::size_t{4} << 20; ///< of the end of the log
inline constexpr std::uint64_t audit_lines_max = 1000;

struct audit_choice {
  std::string since; ///< RFC 3339, in UTC; empty: all
  std::string about; ///< stands anywhere in the line, in any case of letters
  std::size_t limit = 100;
};
/// Newest first. `text` may begin in the middle of a line, and lines that are none are left out.
[[nodiscard]] nlohmann::ordered_json audit_entries(std::string_view text, const audit_choice& what);
/// By the parameters since, about and limit.
[[nodiscard]] std::variant<nlohmann::ordered_json, problem> read_audit(const std::string& directory,
                                                                       std::string_view query);

} // namespace burrow
