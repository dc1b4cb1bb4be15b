#include "node/cli/commands/definitions/template_advice.hpp"

#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

struct template_property {
  std::string_view name, advice;
};

constexpr std::string_view fifo_suffix_advice = "it needs a name that ends in .fifo, such as ACCOUNT/orders.fifo";
constexpr template_property template_properties[] = {
    {"Tags", "write tags as labels, beside sqs or sns: settings: {labels: {KEY: VALUE}}"},
    {"QueueName", "write the name beside sqs: queue: ACCOUNT/NAME"},
    {"TopicName", "write the name beside sns: queue: ACCOUNT/NAME"},
    {"Subscription", "list each one under subscriptions: {source: ACCOUNT/TOPIC, queue: NAME, sns: {}}"},
    {"TopicArn", "write the topic beside sns: source: ACCOUNT/TOPIC"},
    {"Endpoint", "write the target beside sns: queue: NAME"},
    {"Protocol", "remove it, and write the target beside sns: queue: NAME"},
    {"FifoQueue", fifo_suffix_advice},
    {"ContentBasedDeduplication", fifo_suffix_advice},
    {"DeduplicationScope", fifo_suffix_advice},
    {"FifoThroughputLimit", fifo_suffix_advice},
};

/// Empty unless the value is or contains a function such as Fn::GetAtt or Ref.
std::string template_function_advice(const definitions::json& value) {
  if (!value.is_structured()) return {};
  for (const auto& field : value.items()) {
    if (field.key() == "Ref" || field.key().starts_with("Fn::"))
      return fmt::format("Burrow does not evaluate CloudFormation's {}; write the value itself, and for a queue its "
                         "name, as in deadLetterTargetArn: orders-dead",
                         one_line(field.key(), 40));
    if (auto advice = template_function_advice(field.value()); !advice.empty()) return advice;
  }
  return {};
}

std::string refused_attribute_advice(const std::string& reason, const std::string& name,
                                     const definitions::json& value) {
  if (reason.find(name) == std::string::npos) return {};
  const bool is_unknown = reason.starts_with("Unknown Attribute");
  for (const auto& property : template_properties)
    if (property.name == name && (is_unknown || property.advice != fifo_suffix_advice))
      return std::string(property.advice);
  return template_function_advice(value);
}

} // namespace

std::string function_target_warning(const definitions::json& item) {
  const definitions::json::json_pointer target{"/sns/RedrivePolicy/deadLetterTargetArn"};
  const auto advice = item.contains(target) ? template_function_advice(item.at(target)) : "";
  return advice.empty() ? advice : "dead letters go to a queue that is named after a function's text. " + advice;
}

std::string with_template_advice(std::string reason, const definitions::json& attributes) {
  for (const auto& field : attributes.items()) {
    const auto advice = refused_attribute_advice(reason, field.key(), field.value());
    if (advice.empty()) continue;
    if (reason.ends_with('.')) reason.pop_back();
    return reason + "; " + advice;
  }
  return reason;
}

} // namespace burrow
