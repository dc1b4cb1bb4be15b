// Subscriptions: what their commands and queries consist of. See commands/subscriptions/README.md.
#pragma once

#include "cluster/base/error.hpp"
#include "cluster/queue/types/defaults.hpp"
#include "cluster/queue/types/message.hpp"
#include "cluster/queue/types/version.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow::queue {

inline constexpr std::size_t subscriptions_per_queue_max = 64;
[[nodiscard]] constexpr std::size_t subscriptions_limit(bool is_topic, std::uint16_t version = version_supported) {
  return is_topic && version >= version_0_5 ? subscriptions_per_topic_max : subscriptions_per_queue_max;
}
/// Of all subscriptions of a topic, because their list is one message between nodes. Those of a queue cannot reach it.
inline constexpr std::size_t topic_options_mib_max = 10;
inline constexpr std::uint64_t subscriptions_per_account_default = 1000;
/// An id is a message_id::text26(). The delivery queue's name adds it and an `@` to the name of the source.
inline constexpr std::size_t subscription_id_bytes = 26, subscribed_name_bytes_max = 255 - 1 - subscription_id_bytes;
/// An atomic insert may store this many messages, counting their copies.
inline constexpr std::size_t atomic_messages_max = 800;
static_assert(subscriptions_per_topic_max < atomic_messages_max);

// Limits of the stored record. The limit for headers counts names and values.
inline constexpr std::size_t webhook_url_bytes_max = 2048, webhook_headers_max = 32, webhook_headers_bytes_max = 8192,
                             webhook_post_data_bytes_max = 16'384, webhook_secret_bytes_max = 512,
                             dialect_options_bytes_max = 65'536, attempt_error_bytes_max = 200;

inline constexpr std::uint16_t webhook_concurrency_default = 8, webhook_concurrency_max = 256;
inline constexpr std::uint16_t webhook_timeout_s_default = 15, webhook_timeout_s_max = 300;
inline constexpr std::uint32_t webhook_rate_max = 1'000'000, webhook_rate_period_s_max = 86'400;
inline constexpr std::uint64_t subscription_backlog_max = 1'000'000'000'000;
inline constexpr std::size_t recent_attempts_max = 20;
/// Copies of arrivals are not charged to the work of an entry, so a queue can have only a few such subscriptions.
inline constexpr std::size_t arrival_subscriptions_max = 4;
/// A message that was copied as an arrival this often is in a loop, and its next copy is discarded.
inline constexpr std::uint8_t copy_hops_max = 16;

/// Part of the disk format: never renumber.
enum class delivery_format : std::uint8_t {
  raw = 0,
  zaqar = 1,
  /// Only on a topic (version_topics). A URL gets nothing until it is confirmed, and a missing target queue is neither
  /// created nor waited for.
  sns = 2,
};
enum class backoff_function : std::uint8_t { linear = 0, arithmetic = 1, geometric = 2, exponential = 3 };

/// Zaqar's `_retry_policy`, or the `healthyRetryPolicy` of SNS. Only the sender interprets it.
struct retry_policy {
  std::uint32_t no_delay_retries = 3, min_delay_retries = 3, min_delay_s = 5, max_delay_s = 30, max_delay_retries = 3;
  backoff_function backoff = backoff_function::linear;
  std::optional<std::uint32_t> backoff_retries{}; ///< unset: derived from the delays. Only with delivery_format::sns
  bool operator==(const retry_policy&) const = default;
};

/// The options that need version_webhook_controls unless they have their defaults.
struct delivery_controls {
  std::uint16_t concurrency = webhook_concurrency_default; ///< requests in flight
  std::uint16_t timeout_s = webhook_timeout_s_default;
  std::uint64_t max_backlog = 0; ///< beyond it the oldest copies become dead letters, or are discarded; 0 = no limit
  bool copies_arrivals = false;  ///< also dead letters, redriven messages and copies that enter the source
  bool sends_attributes = false; ///< a request has the group and the metadata of its message
  std::string sealed_headers{};  ///< the encrypted values of `headers`, whose own values are then empty
  bool operator==(const delivery_controls&) const = default;
};

/// Where and how messages are delivered. Exactly one of `url` and `queue` is set.
struct subscription_options {
  std::string url{};
  std::string queue{}; ///< of the same tenant; neither the source nor a delivery queue
  /// For a message after its last attempt at `url`, or whose `queue` is missing. The latter needs delivery_format::sns.
  /// Empty = the message is discarded.
  std::string dead_letter{};
  /// Of `queue`, or else of `dead_letter`. The dispatcher sets it, because apply cannot look it up.
  shard_id shard{};
  std::uint16_t max_attempts = 30; ///< 1 to limits::dead_letter_claims_max
  delivery_format format = delivery_format::raw;
  std::vector<std::pair<std::string, std::string>> headers{};
  std::optional<std::string> post_data{};
  std::optional<retry_policy> retry{};
  std::string dialect_options{}; ///< text that the creating dialect shows again; nothing else interprets it
  delivery_controls controls{};
  topic_options topic{};
  bool operator==(const subscription_options&) const = default;

  [[nodiscard]] bool needs_topic() const { return format == delivery_format::sns || topic != topic_options{}; }
};

/// The outcome of a request to the URL.
struct delivery_attempt {
  instant at{};             ///< when it ended. Apply sets that of `last_attempt`
  std::uint16_t status = 0; ///< 0 = there was no response
  std::string error{};
  // Only recent attempts have these.
  std::uint32_t duration_ms = 0;
  std::uint32_t number = 0; ///< among the attempts of its message, from 1
  std::string message{};    ///< its webhook-id
  bool operator==(const delivery_attempt&) const = default;
  [[nodiscard]] bool is_delivered() const { return status / 100 == 2; }
};

/// The stored record. Secrets are sealed by the gateway, and the machine does not interpret them.
struct subscription {
  std::string id{};
  subscription_options options{};
  instant created{};
  duration ttl{0};        ///< as it was last given; 0 = never
  instant expires{};      ///< no_instant = never
  bool confirmed = false; ///< delivery depends on it only for a URL with delivery_format::sns
  std::string secret{}, previous_secret{};
  instant previous_secret_expires{}; ///< `previous_secret` signs before this time
  std::optional<delivery_attempt> last_attempt{};
  std::vector<delivery_attempt> recent_attempts{}; ///< oldest first; see add_recent_attempt()
  bool operator==(const subscription&) const = default;
};

inline constexpr std::uint16_t status_gone = 410;

/// Whether the target of a subscription accepts its copies. The record of the delivery queue holds this, so that lists
/// of queues can report it without reading subscriptions. Empty before version_webhook_controls.
struct delivery_health {
  /// Fewer failures in a row are not reported.
  static constexpr std::uint8_t failing_after = 3;
  /// A subscription without a backlog is reported for this long after its last failure.
  static constexpr duration reported_for = std::chrono::hours(1);

  instant since{}, last{};   ///< the first and the last failure since the last delivery; no_instant = none
  std::uint8_t failures = 0; ///< at most failing_after
  std::uint16_t status = 0;  ///< of the last failure; 0 = there was no response
  bool is_gone = false;      ///< a 410 has paused the subscription
  bool operator==(const delivery_health&) const = default;

  [[nodiscard]] bool needs_attention(std::uint64_t backlog, instant now) const {
    return is_gone || (failures >= failing_after && (backlog > 0 || now < last + reported_for));
  }
};

/// A record with the state of its delivery queue.
struct subscription_view {
  queue_ref source{};
  subscription record{};
  std::uint64_t revision = 0; ///< of the delivery queue's settings: each change but a new last attempt raises it
  bool paused = false;
  bool ordered = false;                                ///< the delivery queue has `groups = fifo`
  std::uint64_t visible = 0, delayed = 0, claimed = 0; ///< the backlog; `claimed` includes copies that are moving
  std::uint32_t rate = 0, rate_period_s = 1;           ///< of the delivery queue; 0 = no limit
  delivery_health health{};
  bool operator==(const subscription_view&) const = default;
};

/// Part of the log format: never renumber.
enum class subscribe_action : std::uint8_t { create = 0, change = 1, erase = 2, erase_all = 3 };

/// Creates, changes or deletes subscriptions of the command's queue. A change leaves unset members as they are.
/// Deleting a subscription discards its backlog, except for copies on their way to a healthy queue.
struct subscribe {
  subscribe_action action = subscribe_action::create;
  /// To create one, leave it empty: the dispatcher chooses an id that puts the delivery queue on the source's shard.
  std::string id{};
  /// Required to create one. A change replaces all options, and cannot switch between a URL and a queue.
  std::optional<subscription_options> options{};
  std::optional<duration> ttl{}; ///< from now; 0 = never; at most limits::ttl_s_max seconds
  std::optional<bool> paused{}, confirmed{};
  std::optional<std::string> secret{};
  duration secret_overlap{0}; ///< how long the secret that `secret` replaces still signs
  std::optional<delivery_attempt> attempt{};
  std::uint64_t if_revision = 0; ///< a change or deletion requires this subscription_view::revision; 0 = any
  /// Its ttl applies in a target or dead-letter queue without a default_ttl. A delivery queue counts as a queue.
  defaults fallback{};
  /// In the log: of this shard, 0 = no limit. Before that: of the account, as for `fallback`.
  std::uint64_t subscriptions_max = 0;

  // These need version_webhook_controls.
  std::vector<delivery_attempt> attempts{}; ///< to add to the recent ones, oldest first
  std::optional<std::uint32_t> rate{}, rate_period_s{};
  bool retries = false; ///< copies that wait for a retry become visible
  /// If set, `secret`, this and the sealed headers replace the same values under an older key. Nothing else changes.
  std::optional<std::string> resealed_previous_secret{};
  bool operator==(const subscribe&) const = default;
};

struct subscription_reply {
  /// subscription_not_found, subscription_exists, too_many_subscriptions (of the queue), quota_exceeded (the account's
  /// subscriptions or queues), etag_mismatch, invalid_name (the source's name is too long), already_exists (a queue has
  /// the delivery queue's name), invalid_parameter (see subscription_options; the source is a delivery queue), busy,
  /// not_a_topic (the options need one).
  errc problem = errc::ok;
  /// After a creation or change: as it is now. With subscription_exists: the one that has the target. When a retry is
  /// answered after the subscription was deleted, only its source and id are set.
  std::optional<subscription_view> item{};
  bool operator==(const subscription_reply&) const = default;
};

/// The subscriptions of a queue, ordered by id. Expired ones are left out.
struct list_subscriptions {
  std::string id{}; ///< only this one; empty = all
  bool operator==(const list_subscriptions&) const = default;
};
/// A page of all subscriptions on a shard, ordered by tenant, source and id. Names no queue.
struct list_shard_subscriptions {
  queue_ref after_source{}; ///< with `after_id`: the last item of the previous page; empty = from the start
  std::string after_id{};
  bool operator==(const list_shard_subscriptions&) const = default;
};
struct subscriptions_answer {
  std::vector<subscription_view> items{}; ///< at most subscriptions_per_topic_max
  bool more = false;                      ///< of list_shard_subscriptions; `items` is then not empty
  instant now{};
  std::uint64_t topic_revision = 0; ///< of list_subscriptions: that of the settings if the queue is a topic, or else 0
  bool operator==(const subscriptions_answer&) const = default;
};

[[nodiscard]] inline std::string delivery_queue_name(std::string_view source, std::string_view id) {
  return std::string(source).append(1, '@').append(id);
}
/// The source of a delivery queue.
[[nodiscard]] queue_ref source_of(const queue_ref& delivery_queue);
/// Whether the name has the form of a delivery queue's. Only its record tells whether it is one.
[[nodiscard]] bool looks_like_delivery_queue(std::string_view name);
/// Stricter: its id could also have been chosen for a subscription by some release. Most ULIDs could not.
[[nodiscard]] bool may_be_delivery_queue(std::string_view name);
/// The value of message_id::low at which the search for a new subscription's id starts. It has a checksum of the
/// source's name, so the name of the delivery queue is still recognized after the subscription is gone.
[[nodiscard]] std::uint64_t subscription_id_seed(std::string_view source, const subscription_options& options);
/// Whether the name has that checksum. The delivery queues that 0.2.0 created do not.
[[nodiscard]] bool is_reserved_for_delivery(std::string_view name);
/// Whether every value is within its limit, and there is exactly one target.
[[nodiscard]] bool is_valid(const subscription_options& options);
/// Whether its attempts, rate and previous secret are within their limits.
[[nodiscard]] bool has_valid_controls(const subscribe& command);
/// Keeps at most recent_attempts_max. Deliveries displace failures from only half of them, so that a rare failure of a
/// busy subscription can still be seen.
void add_recent_attempt(std::vector<delivery_attempt>& recent, delivery_attempt attempt);

} // namespace burrow::queue
