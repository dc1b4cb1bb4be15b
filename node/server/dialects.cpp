// The list of dialects. No other file outside a dialect's folder may include its headers.
#include "node/server/dialects.hpp"

#include "actors/gateway/aws/sns/webhook_format.hpp"
#include "actors/gateway/aws/sqs/permissions.hpp"
#include "actors/gateway/native/dialect_native.hpp"
#include "actors/gateway/native/export/dialect_data.hpp"
#include "actors/gateway/native/export/import_options.hpp"
#include "actors/gateway/native/export/topic_json.hpp"
#include "actors/gateway/native/schedule_json.hpp"
#include "actors/gateway/native/settings_json.hpp"
#include "actors/gateway/aws/common/identifiers.hpp"
#include "actors/gateway/aws/dialect_sqs.hpp"
#include "actors/gateway/aws/sns/topic_attributes.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sqs/message_attributes.hpp"
#include "actors/gateway/aws/sqs/queue_attributes.hpp"
#include "actors/text/json_document.hpp"
#include "actors/gateway/zaqar/dialect_zaqar.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

/// For example `dead_letter.queue must be a valid queue name.`
error first_settings_error(const problem& refusal) {
  const auto fields = parse_json(refusal.members);
  if (!fields.contains("errors")) return {errc::invalid_settings, refusal.detail};
  const auto& first = fields.at("errors").at(0);
  auto name = first.at("pointer").get<std::string>().substr(1);
  std::ranges::replace(name, '/', '.');
  const auto detail = first.at("detail").get<std::string>();
  return {errc::invalid_settings, name + (detail.starts_with("Must ") ? " m" + detail.substr(1) : ": " + detail)};
}

/// Returns why the attributes are refused, or an empty string.
std::string add_aws_attributes(const std::string& name, bool is_topic, const aws_attribute_list& attributes,
                               queue::settings_change& change) {
  const bool is_fifo = sqs::is_fifo(name);
  change.named |= bit_of(queue::setting::groups);
  if (is_fifo || !is_topic) change.values.rules.groups = is_fifo ? queue::group_mode::fifo : queue::group_mode::fair;
  if (!is_topic) {
    if (!sqs::is_queue_name(name)) return "the name must be 1 to 80 letters, digits, hyphens or underscores";
    sqs::naming any_account;
    any_account.is_anonymous = true;
    if (const auto why = sqs::change_attributes(attributes, name, {}, any_account, change)) return why->text;
    const auto& rule = change.values.rules.dead_letter;
    return rule && sqs::is_fifo(rule->queue) != is_fifo ? "a queue and its dead-letter queue must be of one type" : "";
  }
  if (!aws::is_topic_name(name)) return "the name must consist of letters, digits, hyphens and underscores";
  change.values.rules.topic = true;
  for (const auto& [attribute, value] : attributes) {
    if (attribute == "FifoTopic") {
      if (equal_ignoring_case(value, "true") != is_fifo) return "FifoTopic must agree with the suffix .fifo";
    } else if (const auto why = sns::set_topic_attribute(name, {}, attribute, value, change)) {
      return attribute + ": " + why->message;
    }
  }
  return {};
}

} // namespace

std::vector<configured_dialect> configured_dialects(const settings& s) {
  return {
      {describe_native({.unknown_parameters = s.unknown_parameters}), s.http, {}},
      {sqs::describe({.account = s.sqs_account,
                      .region = s.sqs_region,
                      .url = s.sqs_url,
                      .max_delay_s = static_cast<std::int64_t>(s.sqs_max_delay),
                      .is_lenient = s.dev}),
       s.sqs, fmt::format("account {}, region {}", s.auth != "none" ? "of the key" : s.sqs_account, s.sqs_region)},
      {zaqar::describe(std::chrono::seconds(s.zaqar_url_lifetime)), s.zaqar, {}},
  };
}

std::string_view anonymous_account_number() { return sqs::nobodys_number; }
std::string sns_topic_suffix() { return aws::queue_of_topic({}); }

std::vector<webhooks::message_attribute> attributes_for_webhook(const queue::message_attributes& attributes,
                                                                std::string_view stored_body) {
  auto kept = sqs::attributes_of(attributes, stored_body);
  std::vector<webhooks::message_attribute> all;
  all.reserve(kept.sent.size());
  for (auto& one : kept.sent) all.push_back({std::move(one.name), std::move(one.type), std::move(one.value)});
  if (!kept.trace_header.empty()) all.push_back({"AWSTraceHeader", "String", std::move(kept.trace_header)});
  for (const auto& [name, value] : attributes.meta)
    if (value.empty()) all.push_back({name, "String", {}}); // SQS has no empty values
  return all;
}

webhooks::format_factory sns_webhook_format() { return webhooks::create_sns_format; }

bool has_deny_policy(const queue::settings& stored) {
  return sqs::has_deny_statement(sqs::stored_value(stored, "Policy"));
}

std::int64_t sqs_visibility_timeout_s(const queue::settings& stored) {
  return sqs::seconds_in(stored, "VisibilityTimeout");
}

std::int64_t sqs_retention_period_s(const queue::settings& stored) {
  return sqs::seconds_in(stored, "MessageRetentionPeriod");
}

result<queue::settings_change> parse_queue_settings(std::string_view json) {
  auto parsed = read_settings(json, false);
  if (const auto* const refusal = std::get_if<problem>(&parsed)) return first_settings_error(*refusal);
  auto& fields = std::get<settings_read>(parsed);
  if (!fields.change.values.rules.fit_together())
    return error{errc::invalid_settings, "groups require order = fifo and priorities = 1"};
  if (!fields.dialect_data.empty())
    if (const auto refusal = read_dialect_data(fields.dialect_data, fields.change))
      return first_settings_error(*refusal);
  return std::move(fields.change);
}

result<std::string> settings_of_aws_attributes(const std::string& name, bool is_topic,
                                               const aws_attribute_list& attributes) {
  queue::settings_change change;
  if (auto why = add_aws_attributes(name, is_topic, attributes, change); !why.empty())
    return error{errc::invalid_settings, std::move(why)};
  const auto erased = change.labels_erased;
  sqs::fit_into_labels({}, change);
  const auto all = parse_json(settings_json(change.values, {}, true));
  auto own = nlohmann::ordered_json::object();
  for (const auto& setting : all.items())
    if (setting.value().at("from") == "queue") own[setting.key()] = setting.value().at("value");
  for (const auto& label : erased)
    if (!change.values.properties.contains(label)) own["labels"].emplace(label, nullptr);
  if ((change.named & bit_of(queue::setting::dead_letter)) != 0) own.emplace("dead_letter", nullptr);
  if (const auto data = dialect_data_json(change.values, {}); !data.empty()) own["dialect_data"] = parse_json(data);
  return own.dump();
}

bool is_ignorable_sqs_attribute(std::string_view queue_name, const std::string& name, const std::string& value) {
  return sqs::is_ignorable_attribute(queue_name, name, value);
}

result<queue::change_schedule> parse_schedule(const std::string& name, std::string_view json) {
  auto parsed = read_schedule_change(json, name, false, no_instant);
  if (auto* const refusal = std::get_if<problem>(&parsed))
    return error{errc::invalid_parameter, std::move(refusal->detail)};
  return std::get<queue::change_schedule>(std::move(parsed));
}

std::string partition_conflict_of(std::string_view queue_name, const queue::settings& values) {
  return conflict_with_partitions(queue_name, values);
}

bool is_dead_letter_origin(std::string_view json) {
  queue::insert_item item;
  return !read_dead_letter_origin(json, {}, item);
}

bool is_last_error(std::string_view json) {
  queue::insert_item item;
  return !read_last_error(json, item);
}

bool is_default_ttl(std::string_view json) {
  queue::insert_item item;
  return !read_default_ttl(json, item);
}

bool is_deduplication_id(std::string_view json) {
  queue::insert_item item;
  return !read_deduplication_id(json, item);
}

bool is_topic_origin(std::string_view json) {
  queue::message_attributes attributes;
  return !read_topic_origin(json, attributes);
}

result<std::string> encode_sqs_attributes(std::string_view request_json, queue::message_attributes& attributes) {
  auto request = sqs::read_json("AmazonSQS.SendMessage", request_json);
  auto* const input = std::get_if<sqs::input>(&request);
  if (input == nullptr)
    return error{errc::invalid_parameter, "each SQS attribute needs a DataType, and a StringValue or a BinaryValue"};
  auto& message = input->entries.front();
  auto mistake = sqs::put_in_order(message.attributes);
  if (mistake.empty()) mistake = sqs::check_system(message.system);
  if (!mistake.empty()) return error{errc::invalid_parameter, std::move(mistake)};
  return sqs::keep(message, attributes);
}

} // namespace burrow
