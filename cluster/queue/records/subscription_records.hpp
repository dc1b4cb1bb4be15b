// Keys and values of subscriptions. The rules of records.hpp apply.
//
//   0x12 deadline:8 number:8                 when a subscription expires; value: 0x00 and the rest of its 0x3A key
//   0x3A tenant 0x00 source 0x00 id          a subscription
//   0x3B index:8 n:4                         a shared body: how many messages refer to it, its size and its hash
#pragma once

#include "cluster/base/bytes.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/subscription.hpp"

namespace burrow::queue {

struct stored_subscription {
  queue_ref source{}; ///< from the key, like record.id
  subscription record{};
  std::uint64_t number = 0;         ///< makes the key of its deadline unique
  std::uint32_t fallback_ttl_s = 0; ///< for a target or dead-letter queue without a default_ttl; 0 = never
  /// From version 7: it has ended for clients and gets no more copies, but its backlog still moves to the target queue.
  /// `record.expires` is then the time of the next check.
  bool is_closed = false;
  bool operator==(const stored_subscription&) const = default;
  [[nodiscard]] queue_ref delivery_queue() const {
    return {source.tenant, delivery_queue_name(source.queue, record.id)};
  }
};

struct shared_body {
  body_ref body; ///< `shared` is not set
  std::uint64_t holders = 0;
};

namespace key {
inline constexpr char subscription_family = 0x3A, shared_body_family = 0x3B;
[[nodiscard]] std::string subscription(const queue_ref& source, std::string_view id);
/// The key of the subscription to which this delivery queue belongs.
[[nodiscard]] std::string subscription_of(const queue_ref& delivery_queue);
[[nodiscard]] std::string shared_body(const body_ref& body);
} // namespace key

/// The value of a 0x12 key names a queue, unless this is true. No tenant's name starts with a zero byte.
[[nodiscard]] inline bool is_subscription_deadline(std::string_view value) { return value.starts_with('\0'); }
[[nodiscard]] std::string deadline_value(const stored_subscription& x);
/// The key of the subscription that such a value names.
[[nodiscard]] std::string subscription_key_in(std::string_view deadline_value);

[[nodiscard]] std::string encode(const stored_subscription& x);
[[nodiscard]] std::optional<stored_subscription> decode_subscription(std::string_view key, std::string_view bytes);
[[nodiscard]] std::string encode(const shared_body& x);
[[nodiscard]] std::optional<shared_body> decode_shared_body(std::string_view key, std::string_view bytes);

/// The last part of a queue's record. It is written only if it is not empty.
void write_fanout(byte_writer& out, const queue_fanout& x);
[[nodiscard]] bool read_fanout(byte_reader& in, queue_fanout& x);

} // namespace burrow::queue
