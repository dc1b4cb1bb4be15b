// Answers of /admin/v1 as JSON.
#pragma once

#include "actors/gateway/api/problem.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace burrow {

[[nodiscard]] http_response json_response(int status, const nlohmann::ordered_json& what);
/// A page in a browser can send a form to any address without asking; it cannot send this type.
[[nodiscard]] inline bool says_json(std::string_view content_type) {
  return content_type.starts_with("application/json");
}
/// application/problem+json, as the native API has it; never as text, and with more members.
[[nodiscard]] http_response admin_problem(problem_type type, std::string_view detail, const std::string& path,
                                          const std::string& request_id,
                                          nlohmann::ordered_json members = nlohmann::ordered_json::object());
/// The value of a parameter, percent-decoded; empty if absent. Of two the last counts.
[[nodiscard]] std::string query_value(std::string_view query, std::string_view name);
/// Every value of a repeated parameter, including the empty ones.
[[nodiscard]] std::vector<std::string> query_values(std::string_view query, std::string_view name);
/// Percent-decoded, which is how query_value() compares them.
[[nodiscard]] std::vector<std::string> query_names(std::string_view query);
/// The name of the first parameter, percent-decoded; empty if there is none.
[[nodiscard]] std::string first_name(std::string_view query);

} // namespace burrow
