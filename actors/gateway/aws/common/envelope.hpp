// The JSON envelope of an SNS notification (proto/api/sns.md section 5). It is rendered whenever a copy is read, so
// that all subscriptions share one stored body.
#pragma once

#include "actors/text/typed_attributes.hpp"
#include "actors/gateway/aws/common/identifiers.hpp"
#include "cluster/queue/types/topic.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::aws {

/// The text that a subscriber with this protocol gets from a message with MessageStructure=json: the string under the
/// protocol's name, or else `default`. Nothing if there is neither.
[[nodiscard]] std::optional<std::string> structured_text(std::string_view body, std::string_view protocol);

/// The fields of an envelope, not escaped.
struct notification {
  std::string message_id, topic_arn, subject, timestamp, sequence_number;
  std::string_view message;
  /// An empty signature leaves out all three fields.
  std::string signature_version, signature, certificate_url;
  std::string unsubscribe_url;
  std::string token, subscribe_url; ///< only of a confirmation, which does not show `unsubscribe_url`

  [[nodiscard]] std::string_view type() const { return token.empty() ? "Notification" : "SubscriptionConfirmation"; }
};

/// The envelope as a queue shows it, with a constant in place of the signature. It refers to `message`. `base_url` is
/// that of queue URLs.
[[nodiscard]] notification notification_of(const queue::topic_origin& origin, std::string_view message,
                                           const arn_scope& scope, std::string_view base_url);

/// What the signature of a message to a URL covers.
[[nodiscard]] std::string text_to_sign(const notification& fields);
/// The path under which a node serves the certificate with this id.
[[nodiscard]] std::string certificate_path(std::string_view id);
/// The inverse. Empty for any other path.
[[nodiscard]] std::string_view certificate_id_in(std::string_view path);

/// All texts must be UTF-8. The result satisfies is_text().
[[nodiscard]] std::string render_envelope(const notification& fields, const std::vector<typed_value>& attributes);

} // namespace burrow::aws
