#include "actors/gateway/aws/sns/topic_attributes.hpp"

#include "actors/gateway/aws/sqs/permissions.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sns/delivery_policy.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_write.hpp"

#include <algorithm>
#include <array>

namespace burrow::sns {
namespace {

constexpr std::uint32_t message_bytes_default = 262'144, message_bytes_low = 1024, message_bytes_high = 1'048'576;
constexpr std::size_t topic_policy_bytes_max = 30'720, topic_text_bytes_max = 2048, display_name_characters_max = 100;

enum class value_kind : std::uint8_t { text, json_object, percentage, choice };

struct topic_attribute {
  std::string name;
  value_kind kind = value_kind::text;
  std::array<std::string_view, 2> choices{}; ///< the first is the default
  bool is_fifo_only = false;
};

const std::vector<topic_attribute>& stored_topic_attributes() {
  static const auto all = [] {
    std::vector<topic_attribute> out = {
        {"Policy", value_kind::json_object},
        {"DisplayName"},
        {"DeliveryPolicy", value_kind::json_object},
        {"ContentBasedDeduplication", value_kind::choice, {"false", "true"}, true},
        {"FifoThroughputScope", value_kind::choice, {"Topic", "MessageGroup"}, true},
        {"SignatureVersion", value_kind::choice, {"1", "2"}},
        {"TracingConfig", value_kind::choice, {"PassThrough", "Active"}},
        {"KmsMasterKeyId"},
    };
    for (const std::string protocol : {"Application", "Firehose", "HTTP", "Lambda", "SQS"}) {
      out.push_back({protocol + "SuccessFeedbackRoleArn"});
      out.push_back({protocol + "SuccessFeedbackSampleRate", value_kind::percentage});
      out.push_back({protocol + "FailureFeedbackRoleArn"});
    }
    return out;
  }();
  return all;
}

const topic_attribute* topic_attribute_named(std::string_view name) {
  const auto& all = stored_topic_attributes();
  const auto row = std::ranges::find(all, name, &topic_attribute::name);
  return row == all.end() ? nullptr : &*row;
}

refusal invalid_topic_value(std::string_view attribute, std::string_view reason) {
  return invalid_parameter(std::string{attribute}.append(": ").append(reason));
}

std::optional<refusal> check_topic_value(const topic_attribute& row, std::string_view value) {
  const auto bytes_max = row.kind == value_kind::json_object ? topic_policy_bytes_max : topic_text_bytes_max;
  if (value.size() > bytes_max)
    return invalid_topic_value(row.name, "Must have at most " + std::to_string(bytes_max) + " bytes");
  if (!aws::is_text(value)) return invalid_topic_value(row.name, "Contains characters that are not allowed");
  if (row.name == "DisplayName" && sqs::characters_in(value) > display_name_characters_max)
    return invalid_topic_value(row.name, "Must have at most 100 characters");
  if (row.kind == value_kind::json_object && !parse_json(value).is_object())
    return invalid_topic_value(row.name, "failed to parse JSON.");
  if (row.name == "DeliveryPolicy")
    if (const auto why = delivery_policy_mistake(value, policy_owner::topic); !why.empty())
      return invalid_topic_value(row.name, why);
  if (row.kind == value_kind::percentage && json_natural(value).value_or(101) > 100)
    return invalid_topic_value(row.name, "Must be an integer between 0 and 100");
  if (row.kind == value_kind::choice && value != row.choices[0] && value != row.choices[1])
    return invalid_topic_value(row.name,
                               std::string{"Must be "}.append(row.choices[0]).append(" or ").append(row.choices[1]));
  return std::nullopt;
}

std::optional<refusal> set_message_size(std::string_view value, queue::settings_change& out) {
  out.named |= bit_of(queue::setting::max_body);
  if (value.empty()) return std::nullopt;
  const auto bytes = json_natural(value).value_or(0);
  if (bytes < message_bytes_low || bytes > message_bytes_high)
    return invalid_topic_value("MaximumMessageSize", "Must be an integer between 1024 and 1048576");
  out.values.rules.max_body = static_cast<std::uint32_t>(bytes);
  return std::nullopt;
}

/// It is never evaluated, but tools such as Terraform parse it.
std::string default_topic_policy(const std::string& arn, const std::string& account) {
  json_writer json{json_style::compact};
  json.begin_object().members_of(R"({"Version":"2008-10-17","Id":"__default_policy_ID"})");
  json.begin_array("Statement").begin_object();
  json.members_of(R"({"Sid":"__default_statement_ID","Effect":"Allow","Principal":{"AWS":"*"},"Action":[)"
                  R"("SNS:GetTopicAttributes","SNS:SetTopicAttributes","SNS:AddPermission","SNS:RemovePermission",)"
                  R"("SNS:DeleteTopic","SNS:Subscribe","SNS:ListSubscriptionsByTopic","SNS:Publish"]})");
  json.member("Resource", arn);
  json.begin_object("Condition").begin_object("StringEquals");
  json.member("AWS:SourceOwner", account);
  json.end_object().end_object();
  return json.end_object().end_array().end_object().take();
}

} // namespace

std::optional<refusal> topic_view::set(std::string_view attribute, std::string_view value,
                                       queue::settings_change& out) const {
  if (attribute == "Policy" && r.with.authenticates && sqs::adds_deny_statement(value_of(attribute), value))
    return invalid_parameter("Policy", sqs::deny_refusal_reason);
  return set_topic_attribute(name, settings, attribute, value, out);
}

std::string topic_view::value_of(std::string_view attribute) const {
  if (attribute == "MaximumMessageSize") return std::to_string(settings.rules.max_body.value_or(message_bytes_default));
  if (auto stored = sqs::stored_value(settings, attribute); !stored.empty()) return stored;
  if (attribute == "Policy") return default_topic_policy(r.scope().topic_arn(name), r.by.names.account);
  const auto* const row = topic_attribute_named(attribute);
  return row != nullptr ? std::string{row->choices[0]} : std::string{};
}

std::size_t topic_view::message_bytes_max() const {
  return settings.rules.max_body.value_or(std::min(message_bytes_default, r.by.names.body_bytes_max));
}

sqs::pairs topic_view::attributes() const {
  sqs::pairs out = {{"TopicArn", r.scope().topic_arn(name)},
                    {"Owner", r.by.names.account},
                    {"EffectiveDeliveryPolicy", effective_policy_of_topic(value_of("DeliveryPolicy"))}};
  if (sqs::is_fifo(name)) out.emplace_back("FifoTopic", "true");
  if (settings.rules.max_body) out.emplace_back("MaximumMessageSize", value_of("MaximumMessageSize"));
  for (const auto& row : stored_topic_attributes()) {
    const bool is_always_shown = row.name == "Policy" || row.name == "DisplayName" ||
                                 (row.name == "ContentBasedDeduplication" && sqs::is_fifo(name));
    if (is_always_shown || !sqs::stored_value(settings, row.name).empty())
      out.emplace_back(row.name, value_of(row.name));
  }
  return out;
}

std::optional<refusal> set_topic_attribute(std::string_view name, const queue::settings& settings,
                                           std::string_view attribute, std::string_view value,
                                           queue::settings_change& out) {
  if (attribute == "MaximumMessageSize") return set_message_size(value, out);
  if (attribute == "ArchivePolicy" || attribute == "DataProtectionPolicy")
    return is_no_policy(value) ? std::nullopt : std::optional{not_offered("Attributes", attribute)};
  const auto* const row = topic_attribute_named(attribute);
  if (row == nullptr) return invalid_parameter("AttributeName");
  for (const std::string_view flag : {"true", "false"})
    if (row->choices[0] == "false" && equal_ignoring_case(value, flag)) value = flag;
  if (row->is_fifo_only && !sqs::is_fifo(name)) {
    if (value.empty() || value == "false") return std::nullopt;
    return invalid_parameter("Attributes", row->name + " can only be set for FIFO topics");
  }
  if (!value.empty())
    if (auto why = check_topic_value(*row, value)) return why;
  sqs::store_value(attribute, value, settings, out);
  return std::nullopt;
}

} // namespace burrow::sns
