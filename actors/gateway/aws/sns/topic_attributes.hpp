// The attributes of a topic as settings (proto/api/sns.md section 3.1). Those that the native API lacks are stored like
// the attributes of an SQS queue (actors/gateway/aws/sqs/queue_values.hpp).
#pragma once

#include "actors/gateway/aws/sns/request.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow::sns {

/// Adds the change of an attribute to `out`. FifoTopic is not among them, because the name decides it.
[[nodiscard]] std::optional<refusal> set_topic_attribute(std::string_view name, const queue::settings& settings,
                                                         std::string_view attribute, std::string_view value,
                                                         queue::settings_change& out);

/// A topic with its settings.
struct topic_view {
  const request& r;
  std::string_view name;
  const queue::settings& settings;

  /// The stored value of an attribute that can be set, or else its default.
  [[nodiscard]] std::string value_of(std::string_view attribute) const;
  /// The limit for a message, and for the sum of a batch.
  [[nodiscard]] std::size_t message_bytes_max() const;
  /// What GetTopicAttributes returns, apart from the numbers of subscriptions.
  [[nodiscard]] sqs::pairs attributes() const;
  [[nodiscard]] std::optional<refusal> set(std::string_view attribute, std::string_view value,
                                           queue::settings_change& out) const;
};

} // namespace burrow::sns
