// Topics: queues that store nothing, and whose subscriptions can have filters. See commands/topics/README.md.
#pragma once

#include "cluster/base/ids.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace burrow::queue {

/// From version 8. A message and all its copies have to fit into one log entry.
inline constexpr std::size_t subscriptions_per_topic_max = 500;
/// A bit for each subscription of a topic_audience.
using recipient_set = std::bitset<subscriptions_per_topic_max>;

inline constexpr std::size_t filter_bytes_max = 32'768;
/// 100 characters of UTF-8.
inline constexpr std::size_t subject_bytes_max = 400;

/// What a filter looks at. Part of the disk format: never renumber.
enum class filter_scope : std::uint8_t { attributes = 0, body = 1 };

/// The bits of topic_origin::flags. Part of the disk format: never renumber.
enum class topic_flag : std::uint8_t {
  enveloped = 1,    ///< SQS and the webhook sender wrap the body in an SNS envelope
  structured = 2,   ///< the body is a JSON object with a text for each protocol
  sequenced = 4,    ///< it was published to an SNS FIFO topic; its sequence number is `publish.number()`
  confirmation = 8, ///< it asks a URL to confirm its subscription, and is enveloped even with raw delivery
  sha256 = 16,      ///< the topic had SignatureVersion 2
};
inline constexpr std::uint8_t topic_flags_all = 31;

/// The publish that a message is a copy of. A publisher sets `subject` and `flags`. The machine sets the rest, and
/// clears `enveloped` for a subscription with raw delivery.
struct topic_origin {
  std::string topic{}; ///< the name of its queue, in the same account
  message_id subscription{};
  message_id publish{}; ///< as in the reply to the insert; it has the time of the publish
  std::string subject{};
  std::uint8_t flags = 0;
  bool operator==(const topic_origin&) const = default;

  [[nodiscard]] bool has(topic_flag flag) const { return (flags & static_cast<std::uint8_t>(flag)) != 0; }
  void set(topic_flag flag, bool value = true) {
    const auto bit = static_cast<unsigned>(flag);
    flags = static_cast<std::uint8_t>(value ? flags | bit : flags & ~bit);
  }
};

/// The options of a subscription that only a topic allows.
struct topic_options {
  std::string filter{}; ///< a JSON policy (actors/filters); empty = every message
  filter_scope scope = filter_scope::attributes;
  bool enveloped = false;       ///< only with delivery_format::sns
  shard_id dead_letter_shard{}; ///< if the target is a queue. The dispatcher sets it
  bool operator==(const topic_options&) const = default;
};

/// The subscriptions among which the router has chosen the recipients of an insert (cluster/routing/topics).
struct topic_audience {
  std::uint64_t revision = 0;              ///< of the topic's settings, which every change of a subscription raises
  std::vector<message_id> subscriptions{}; ///< insert_item::recipients has a bit for each
  bool read_during_request = false;        ///< so later changes are concurrent with the insert (version_0_5)
  std::uint32_t omitted = 0;               ///< further subscriptions, which get no copy (version_0_10)
  bool operator==(const topic_audience&) const = default;
};

/// Totals since a queue became a topic.
struct topic_counts {
  std::uint64_t published = 0; ///< messages, without duplicates
  std::uint64_t filtered = 0;  ///< copies that a filter has withheld
  std::uint64_t dropped = 0;   ///< copies that were discarded because their target queue did not exist
  bool operator==(const topic_counts&) const = default;
};

} // namespace burrow::queue
