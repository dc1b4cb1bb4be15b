// The HTTP request that delivers one message, and what its response means. Pure.
#pragma once

#include "actors/webhooks/rules/policy.hpp"
#include "actors/webhooks/rules/sns_signer.hpp"
#include "actors/webhooks/rules/target.hpp"
#include "actors/transport/outbound/http_pool.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace burrow::webhooks {

/// Escaping and `post_data` can make a Zaqar notification many times larger than its message.
inline constexpr std::size_t notification_bytes_max = std::size_t{4} << 20U;

/// How a dialect presents the messages of one subscription. Thread-safe.
class message_format {
 public:
  virtual ~message_format() = default;
  /// An upper bound of the memory that write() needs beyond the stored body.
  [[nodiscard]] virtual std::size_t extra_bytes(const queue::message& message) const = 0;
  /// Sets the body and adds headers. Errors: too_large, unavailable.
  [[nodiscard]] virtual result<void> write(outbound_request& request, const queue::message& message,
                                           std::string_view stored_body) const = 0;
};

/// Adds a header unless the value is unusable, or the request has it already.
void add_default_header(outbound_request& request, const char* lower_name, std::string_view value);

/// What the node knows of the queue that gets a subscription's dead letters if it names none.
struct default_dead_letters {
  shard_id shard{};
  duration ttl{0}; ///< the node's default
};

/// A subscription to a URL, with its secrets and headers opened.
struct destination {
  queue::subscription_view view{};
  shard_id shard{};
  queue_ref delivery_queue{};
  std::string url{}; ///< of the relay, if `mail` is set
  std::optional<mail_target> mail{};
  std::string key{}, previous_key{}; ///< empty = none
  std::size_t placeholders = 0;      ///< in `post_data`
  /// Why this node cannot deliver at all. The backlog then waits, and uses up no attempts.
  std::string problem{};
  attribute_reader attributes_of = nullptr;
  std::shared_ptr<const message_format> format{}; ///< null: the body is sent as it is, or as a notification
  default_dead_letters dead_letters{};

  [[nodiscard]] const queue::delivery_controls& controls() const { return view.record.options.controls; }
  [[nodiscard]] duration timeout() const { return std::chrono::seconds(controls().timeout_s); }
};
using destination_ptr = std::shared_ptr<const destination>;

/// Only the envelopes of SNS need `signer`.
[[nodiscard]] destination_ptr destination_of(queue::subscription_view view, shard_id shard, const policy& rules,
                                             std::optional<sns_signer> signer = std::nullopt,
                                             default_dead_letters dead_letters = {});

/// An upper bound of the memory that a message occupies from its claim to the end of its request. It needs no body.
[[nodiscard]] std::size_t memory_of(const destination& to, const queue::message& message);

/// Errors: too_large; unavailable, if an envelope of SNS cannot be signed.
[[nodiscard]] result<outbound_request> request_of(const destination& to, const queue::message& message,
                                                  std::string_view stored_body, instant now);

/// The request of `subscription test`. `id` is its webhook-id.
[[nodiscard]] result<outbound_request> sample_request(const destination& to, message_id id, instant now);

enum class outcome_kind : std::uint8_t { delivered, http_error, timeout, connection_error, refused };

struct attempt_outcome {
  outcome_kind kind = outcome_kind::delivered;
  std::uint16_t status = 0;              ///< 0 = there was no response
  std::string error{};                   ///< printable ASCII that fits the subscription's record
  std::optional<duration> retry_after{}; ///< the receiver asks for a pause
  instant ended{};
  duration elapsed{0};

  /// As in "the receiver responded with status 503".
  [[nodiscard]] std::string describe() const;
};

[[nodiscard]] attempt_outcome outcome_of(const result<outbound_response>& response, instant now);

} // namespace burrow::webhooks
