// Edits the statements of an access policy, for AddPermission and RemovePermission of SQS and SNS.
#pragma once

#include "actors/gateway/api/http.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::sqs {

struct permission {
  std::string label;
  std::vector<std::string> account_ids;
  std::vector<std::string> actions; ///< empty: the statement with this label is to be removed
  std::string action_prefix;        ///< the service and a colon
  std::string resource;
};

enum class policy_problem : std::uint8_t { none, not_editable, label_exists, label_missing };

struct edited_policy {
  policy_problem problem = policy_problem::none;
  std::string text{};
  std::size_t statements = 0;
};

[[nodiscard]] edited_policy edit_policy(std::string_view current, const permission& statement);

/// Policies are stored but not evaluated, so such a statement denies nothing.
[[nodiscard]] bool has_deny_statement(std::string_view policy);
/// With authentication, such a policy is refused, because its author would rely on it.
[[nodiscard]] bool adds_deny_statement(std::string_view stored, std::string_view policy);
inline constexpr const char* deny_refusal_reason =
    "Policies are not evaluated, so a Deny statement would deny nothing. Remove it, and restrict the roles and queue "
    "patterns of the keys instead";
/// For an attribute that a request has set.
void warn_of_deny(http_response& response, std::string_view attribute, std::string_view value);

} // namespace burrow::sqs
