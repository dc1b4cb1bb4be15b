#include "node/cli/commands/definitions/aws_definitions.hpp"

#include "actors/text/json_document.hpp"
#include "node/base/files/document.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/definitions/template_advice.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

using aws_json = definitions::json;

std::string aws_value_text(const aws_json& value) {
  return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : exact_json_text(value);
}

/// The last part of its deadLetterTargetArn, so a file can also give just the name. Empty if there is none.
std::string redrive_target_of(const aws_json& policy) {
  const auto arn = policy.contains("deadLetterTargetArn") ? aws_value_text(policy.at("deadLetterTargetArn")) : "";
  return arn.substr(arn.rfind(':') + 1);
}

/// The value as a client would send it.
std::string aws_attribute_text(const std::string& name, const aws_json& value) {
  auto text = aws_value_text(value);
  const bool is_duration = name.ends_with("Seconds") || name.ends_with("Timeout") || name.ends_with("Period");
  if (const auto number = is_duration ? parse_seconds(text) : name.ends_with("Size") ? parse_size(text) : std::nullopt)
    return std::to_string(*number);
  auto policy = name == "RedrivePolicy" ? parse_json(text) : aws_json();
  const auto target = redrive_target_of(policy);
  if (target.empty()) return text;
  policy["deadLetterTargetArn"] = fmt::format("arn:aws:sqs:us-east-1:{}:{}", anonymous_account_number(), target);
  if (policy.contains("maxReceiveCount"))
    if (const auto count = parse_count(aws_value_text(policy.at("maxReceiveCount"))))
      policy["maxReceiveCount"] = *count;
  return policy.dump();
}

/// Returns the first name that both objects have, or an empty string.
std::string merge_without_conflict(aws_json& into, const aws_json& from) {
  for (const auto& field : from.items()) {
    const auto& name = field.key();
    if (!into.contains(name)) {
      into[name] = field.value();
    } else if (name != "labels" || !into.at(name).is_object()) {
      if (aws_value_text(into.at(name)) != aws_value_text(field.value())) return name;
    } else if (auto conflict = merge_without_conflict(into.at(name), field.value()); !conflict.empty()) {
      return conflict;
    }
  }
  return {};
}

std::string add_subscription_attribute(const std::string& name, const std::string& text, aws_json& fields) {
  if (name == "RawMessageDelivery") {
    if (lower_case(text) != "true" && lower_case(text) != "false") return name + " must be true or false";
    fields["envelope"] = lower_case(text) == "false";
  } else if (name == "FilterPolicy") {
    fields["filter"] = text;
  } else if (name == "FilterPolicyScope") {
    if (text != "MessageBody" && text != "MessageAttributes") return name + " must be MessageBody or MessageAttributes";
    fields["filter_scope"] = text == "MessageBody" ? "body" : "attributes";
  } else if (name == "RedrivePolicy") {
    const auto target = redrive_target_of(parse_json(text));
    if (target.empty() && !text.empty()) return name + " needs deadLetterTargetArn";
    fields["dead_letter"] = target.empty() ? aws_json() : aws_json(target);
  } else {
    return one_line(name, 60) + " is not one of RawMessageDelivery, FilterPolicy, FilterPolicyScope and RedrivePolicy";
  }
  return {};
}

/// Makes the field name the queue in which SNS stores the topic. Returns it without the suffix.
std::string use_topic_queue(aws_json& item, const char* field) {
  auto name = item.value(field, "");
  if (name.ends_with(sns_topic_suffix())) name.resize(name.size() - sns_topic_suffix().size());
  item[field] = name + sns_topic_suffix();
  return name;
}

} // namespace

std::string expand_aws_queue(aws_json& item) {
  const bool is_topic = item.contains("sns");
  if (is_topic == item.contains("sqs")) return is_topic ? "specify either sqs or sns" : "";
  const std::string api = is_topic ? "sns" : "sqs";
  const auto queue = is_topic ? use_topic_queue(item, "queue") : item.value("queue", "");
  aws_attribute_list attributes;
  for (const auto& field : item.at(api).items())
    attributes.emplace_back(field.key(), aws_attribute_text(field.key(), field.value()));
  const auto native = settings_of_aws_attributes(queue.substr(queue.find('/') + 1), is_topic, attributes);
  if (!native) return api + ": " + with_template_advice(one_line(native.error().context, 400), item.at(api));
  item.erase(api);
  const auto conflict = merge_without_conflict(item["settings"], parse_json(*native));
  return conflict.empty() ? conflict : fmt::format("{} already sets {}; remove it from settings", api, conflict);
}

std::string expand_aws_subscription(aws_json& item) {
  const bool has_attributes = item.contains("sns");
  if (has_attributes) {
    auto fields = aws_json::object();
    for (const auto& field : item.at("sns").items())
      if (auto why = add_subscription_attribute(field.key(), aws_value_text(field.value()), fields); !why.empty())
        return "sns: " + with_template_advice(why, item.at("sns"));
    item.erase("sns");
    use_topic_queue(item, "source");
    if (const auto conflict = merge_without_conflict(item, fields); !conflict.empty())
      return fmt::format("sns already sets {}; remove that field", conflict);
  }
  if (has_attributes) item.emplace("envelope", true);
  if ((has_attributes || item.value("envelope", false)) && item["dialect_data"].is_null()) item["dialect_data"] = "{}";
  auto named = aws_json::array();
  for (const auto& field : item.items()) named.push_back(field.key());
  item["named"] = std::move(named);
  return {};
}

void remove_ignorable_attributes(aws_json& item, std::vector<std::string>& warnings) {
  const auto queue = item.value("queue", "");
  const auto attributes = item.value("sqs", aws_json::object());
  for (const auto& field : attributes.items()) {
    const auto& name = field.key();
    if (!is_ignorable_sqs_attribute(queue.substr(queue.find('/') + 1), name, aws_attribute_text(name, field.value())))
      continue;
    item.at("sqs").erase(name);
    warnings.push_back(fmt::format("the attribute {} of {} is ignored; a node in production refuses it", name, queue));
  }
}

std::string foreign_file_advice(std::string_view text) {
  const auto has_any = [&](std::initializer_list<std::string_view> markers) {
    return std::ranges::any_of(markers, [&](std::string_view marker) { return text.find(marker) != text.npos; });
  };
  if (has_any({"burrow_definitions"})) return {};
  const std::string example = ", as in apply.md of the manual:\n"
                              "  burrow_definitions: 1\n"
                              "  queues:\n"
                              "    - {queue: ACCOUNT/orders, sqs: {VisibilityTimeout: 30}}";
  if (has_any({"AWSTemplateFormatVersion", "AWS::"}))
    return "this is a CloudFormation template, which Burrow does not read. Declare each AWS::SQS::Queue with its "
           "attributes under sqs, and each AWS::SNS::Topic under sns" +
           example;
  if (has_any({"include classpath(", "node-address", "rest-sqs", "defaultVisibilityTimeout", "deadLettersQueue",
               "queues {", "queues{", "queues = {"}))
    return "this is an ElasticMQ configuration, which Burrow does not read. Declare each of its queues with Amazon's "
           "attribute names (defaultVisibilityTimeout is VisibilityTimeout, and deadLettersQueue is RedrivePolicy)" +
           example;
  return {};
}

} // namespace burrow
