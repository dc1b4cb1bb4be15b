// What messages, settings and subscriptions count towards the stored bytes of their account (version_counts_copies).
//
// A message counts with the largest of its body, its attributes and a minimum. So the disk holds a small multiple of
// the quota at most, while an ordinary message counts only with its body, as in earlier versions. The part beyond the
// body is its *surcharge*. Each message records its own, so that messages from before the upgrade have none. The text
// of its last error, its progress and the reason for its release are added to the surcharge.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <algorithm>
#include <cstdint>

namespace burrow::queue {

inline constexpr std::uint64_t message_bytes_min = 64;
/// In a queue with fewer messages, one within the minimum counts only with its body. The limit on queues covers these.
inline constexpr std::uint64_t small_messages_free = 32;
/// Of a queue's labels and properties, and of a subscription's options. The limit on queues covers this much.
inline constexpr std::uint64_t definition_bytes_free = 1024;
/// For each hold of a group, and each group that has used some of its rate. These outlive the group's messages.
inline constexpr std::uint64_t group_timer_bytes = 256;

[[nodiscard]] inline std::uint64_t attribute_bytes(const message_attributes& attributes) {
  std::uint64_t bytes = attributes.content_type.size() + attributes.group.size() + attributes.sender.size() +
                        attributes.producer.size() + attributes.traceparent.size() + attributes.tracestate.size();
  for (const auto& [name, value] : attributes.meta) bytes += name.size() + value.size();
  if (attributes.topic) bytes += attributes.topic->topic.size() + attributes.topic->subject.size();
  return bytes;
}

[[nodiscard]] inline std::uint32_t error_bytes(const std::optional<job_error>& last_error) {
  return last_error ? static_cast<std::uint32_t>(last_error->text.size() + last_error->stack.size()) : 0;
}

/// `others` is the number of other messages in its queue.
[[nodiscard]] constexpr std::uint64_t counted_bytes(std::uint64_t body, std::uint64_t attributes,
                                                    std::uint64_t others) {
  if (attributes <= message_bytes_min && others < small_messages_free) return body;
  return std::max({body, attributes, message_bytes_min});
}

/// The most that an inserted message counts together with its copies, which have no name.
[[nodiscard]] inline std::uint64_t counted_bytes(const insert_item& item, std::uint64_t copies,
                                                 std::uint64_t others = small_messages_free) {
  std::uint64_t attributes =
      attribute_bytes(item.attributes) + (item.origin ? item.origin->queue.size() + item.origin->id.size() : 0);
  if (!item.deduplication_id.empty())
    attributes = attributes - item.attributes.producer.size() + item.deduplication_id.size();
  return counted_bytes(item.body_size, attributes + item.name.size(), others) +
         copies * counted_bytes(item.body_size, attributes, small_messages_free) +
         (1 + copies) * error_bytes(item.last_error);
}

[[nodiscard]] inline std::uint32_t surcharge_of(const message& stored, std::uint64_t others) {
  const auto& origin = stored.dead_letter;
  const std::uint64_t attributes =
      attribute_bytes(stored.attributes) + stored.name.size() + (origin ? origin->queue.size() + origin->id.size() : 0);
  return static_cast<std::uint32_t>(counted_bytes(stored.body.size, attributes, others) - stored.body.size) +
         error_bytes(stored.last_error) +
         static_cast<std::uint32_t>(stored.notes.progress.size() + stored.notes.release_reason.size());
}

[[nodiscard]] constexpr std::uint64_t surcharge_of_definition(std::uint64_t bytes) {
  return bytes - std::min(bytes, definition_bytes_free);
}

[[nodiscard]] inline std::uint64_t surcharge_of(const subscription_options& options) {
  std::uint64_t bytes = options.url.size() + options.dialect_options.size() + options.controls.sealed_headers.size();
  bytes += options.topic.filter.size();
  if (options.post_data) bytes += options.post_data->size();
  for (const auto& [name, value] : options.headers) bytes += name.size() + value.size();
  return surcharge_of_definition(bytes);
}

/// What the tombstone of a partition costs of stored bytes.
inline constexpr std::uint64_t tombstone_bytes = 256;

} // namespace burrow::queue
