// AddPermission and RemovePermission edit the statements of the attribute Policy (proto/api/sqs.md section 4.3).
#include "actors/gateway/aws/sqs/permissions.hpp"

#include "actors/gateway/api/warning.hpp"
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/text/json_document.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

using policy_json = nlohmann::ordered_json;

constexpr std::size_t permission_actions_max = 7;

refusal invalid_permission(std::string_view parameter, std::string_view value, std::string_view reason) {
  // Other values are not quoted: a cut could split a character.
  const auto quoted = is_plain_name(value) ? std::string{value} + " " : std::string{};
  return {fault::invalid_parameter, "Value " + quoted + "for parameter " + std::string{parameter} +
                                        " is invalid. Reason: " + std::string{reason}};
}

std::optional<refusal> check_permission(const input& in) {
  if (in.label.empty()) return parameter_missing("Label");
  if (!is_plain_name(in.label))
    return invalid_permission("Label", in.label, "Must be 1 to 80 letters, digits, hyphens or underscores.");
  if (in.what == action::remove_permission) return std::nullopt;
  if (in.account_ids.empty()) return parameter_missing("AWSAccountIds");
  if (in.actions.empty()) return parameter_missing("Actions");
  if (in.actions.size() > permission_actions_max)
    return refusal{fault::over_limit, std::to_string(in.actions.size()) + " Actions were found, maximum allowed is 7."};
  for (const auto& id : in.account_ids)
    if (!is_account_number(id)) return invalid_permission("AWSAccountIds", id, "Must be an account number.");
  for (const auto& name : in.actions)
    if (name != "*" && !action_named(name)) return invalid_permission("Actions", name, "Must be an SQS action or *.");
  return std::nullopt;
}

/// A policy writes a list of one element as that element.
policy_json policy_list(const std::vector<std::string>& values, const std::string& prefix, const std::string& suffix) {
  auto list = policy_json::array();
  for (const auto& value : values) list.push_back(prefix + value + suffix);
  return list.size() == 1 ? list.front() : list;
}

/// The index of the statement with this label, or else the number of statements.
std::size_t index_of_label(const policy_json& statements, const std::string& label) {
  const auto found = std::find_if(statements.begin(), statements.end(), [&](const policy_json& statement) {
    return statement.contains("Sid") && statement["Sid"] == label;
  });
  return static_cast<std::size_t>(found - statements.begin());
}

/// Without the order of their fields, so that equal statements compare equal.
std::vector<nlohmann::json> deny_statements(std::string_view policy) {
  if (policy.empty()) return {};
  const auto document = parse_json(policy);
  if (!document.contains("Statement")) return {};
  const auto& listed = document["Statement"];
  std::vector<nlohmann::json> denying;
  for (const auto& statement : listed.is_array() ? listed : policy_json::array({listed}))
    if (statement.contains("Effect") && statement["Effect"] == "Deny") denying.emplace_back(statement);
  return denying;
}

/// CDK adds such a statement for `enforceSSL`. Whether TLS is required depends on the listener.
bool denies_only_plain_http(const nlohmann::json& statement) {
  const nlohmann::json::json_pointer condition("/Condition/Bool/aws:SecureTransport");
  return statement.contains(condition) && statement.at(condition) != "true" && statement.at(condition) != true;
}

} // namespace

bool has_deny_statement(std::string_view policy) { return !deny_statements(policy).empty(); }

bool adds_deny_statement(std::string_view stored, std::string_view policy) {
  const auto kept = deny_statements(stored);
  return std::ranges::any_of(deny_statements(policy), [&](const nlohmann::json& statement) {
    return !denies_only_plain_http(statement) && std::find(kept.begin(), kept.end(), statement) == kept.end();
  });
}

void warn_of_deny(http_response& response, std::string_view attribute, std::string_view value) {
  if (attribute == "Policy" && has_deny_statement(value))
    add_warning(response, warning_code::policy_not_enforced,
                "The policy is stored but not evaluated, so its Deny denies nothing; restrict the keys instead.");
}

edited_policy edit_policy(std::string_view current, const permission& statement) {
  auto policy = parse_json(current);
  if (!policy.is_object()) return {policy_problem::not_editable};
  auto& statements = policy["Statement"];
  if (!statements.is_array())
    statements = statements.is_null() ? policy_json::array() : policy_json::array({statements});
  const auto index = index_of_label(statements, statement.label);
  if (statement.actions.empty()) {
    if (index == statements.size()) return {policy_problem::label_missing};
    statements.erase(index);
  } else {
    if (index != statements.size()) return {policy_problem::label_exists};
    statements.push_back({{"Sid", statement.label},
                          {"Effect", "Allow"},
                          {"Principal", {{"AWS", policy_list(statement.account_ids, "arn:aws:iam::", ":root")}}},
                          {"Action", policy_list(statement.actions, statement.action_prefix, "")},
                          {"Resource", statement.resource}});
  }
  return {policy_problem::none, policy.dump(), statements.size()};
}

std::variant<std::string, refusal> policy_after(const input& in, std::string_view current,
                                                const std::string& queue_arn) {
  if (auto why = check_permission(in)) return *why;
  permission statement{in.label, in.account_ids, in.actions, "SQS:", queue_arn};
  if (in.what == action::remove_permission) statement.actions.clear();
  const auto initial = policy_json{{"Version", "2008-10-17"}, {"Id", queue_arn + "/SQSDefaultPolicy"}}.dump();
  auto edited = edit_policy(current.empty() ? std::string_view{initial} : current, statement);
  switch (edited.problem) {
  case policy_problem::not_editable:
    return refusal{fault::invalid_parameter,
                   "The queue's Policy cannot be edited. Replace it with SetQueueAttributes."};
  case policy_problem::label_exists: return invalid_permission("Label", in.label, "Already exists.");
  case policy_problem::label_missing:
    return invalid_permission("Label", in.label, "can't find label on existing policy.");
  case policy_problem::none: break;
  }
  return edited.statements == 0 ? std::string{} : std::move(edited.text);
}

} // namespace burrow::sqs
