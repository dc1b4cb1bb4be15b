// The dialects that this program offers, configured from a node's settings.
#pragma once

#include "actors/gateway/api/dialect_description.hpp"
#include "cluster/queue/types/settings.hpp"
#include "node/base/settings/settings.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct configured_dialect {
  std::shared_ptr<const dialect_description> description;
  std::string addresses; ///< of its listeners, as in the setting; empty turns it off
  std::string summary;   ///< follows the addresses in the banner of `burrow serve`
};

/// All dialects, including those that are turned off. The first is the default, which is always on.
[[nodiscard]] std::vector<configured_dialect> configured_dialects(const settings& s);

/// The account number in ARNs with auth = none.
[[nodiscard]] std::string_view anonymous_account_number();
/// An SNS topic is stored as the queue with its name and this suffix.
[[nodiscard]] std::string sns_topic_suffix();

/// The metadata and the SQS attributes of a message, as the SQS API shows them. It is a webhooks::attribute_reader.
[[nodiscard]] std::vector<webhooks::message_attribute>
attributes_for_webhook(const queue::message_attributes& attributes, std::string_view stored_body);

[[nodiscard]] webhooks::format_factory sns_webhook_format();

/// Whether the queue or topic has an access policy with a Deny statement.
[[nodiscard]] bool has_deny_policy(const queue::settings& stored);
[[nodiscard]] std::int64_t sqs_visibility_timeout_s(const queue::settings& stored);
[[nodiscard]] std::int64_t sqs_retention_period_s(const queue::settings& stored);

// For commands that prepare requests, and must follow the rules of a dialect exactly.

/// What the native API makes of the body of PUT ~settings. Error: invalid_settings, which names the first wrong field.
[[nodiscard]] result<queue::settings_change> parse_queue_settings(std::string_view json);

using aws_attribute_list = std::vector<std::pair<std::string, std::string>>;
/// The body of PUT ~settings that has the effect of CreateQueue or CreateTopic. An attribute with an empty value
/// becomes null. The name decides whether it is FIFO. Error: invalid_settings.
[[nodiscard]] result<std::string> settings_of_aws_attributes(const std::string& name, bool is_topic,
                                                             const aws_attribute_list& attributes);
/// Whether a node for tests ignores this attribute of CreateQueue.
[[nodiscard]] bool is_ignorable_sqs_attribute(std::string_view queue_name, const std::string& name,
                                              const std::string& value);

/// What the native API makes of the body of PUT ~schedules/NAME. Error: invalid_parameter.
[[nodiscard]] result<queue::change_schedule> parse_schedule(const std::string& name, std::string_view json);

/// Why the native API refuses several partitions for a queue with these settings; empty if it does not.
[[nodiscard]] std::string partition_conflict_of(std::string_view queue_name, const queue::settings& values);

/// Whether the native API accepts this `dead_letter` with keep_origin.
[[nodiscard]] bool is_dead_letter_origin(std::string_view json);
/// Likewise for the field `last_error`.
[[nodiscard]] bool is_last_error(std::string_view json);
/// Likewise for the fields of from_export.
[[nodiscard]] bool is_default_ttl(std::string_view json);
[[nodiscard]] bool is_deduplication_id(std::string_view json);
/// Likewise for the field `topic`.
[[nodiscard]] bool is_topic_origin(std::string_view json);

/// Adds the MessageAttributes and MessageSystemAttributes of a SendMessage request to `attributes`, as the SQS API
/// does. Returns the trailer for the body. Error: invalid_parameter.
[[nodiscard]] result<std::string> encode_sqs_attributes(std::string_view request_json,
                                                        queue::message_attributes& attributes);

} // namespace burrow
