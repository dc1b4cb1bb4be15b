// The keys and encodings of schedules (version_schedules).
//
//   0x3D tenant 0x00 queue 0x00 name    the schedule
//   0x3E tenant 0x00 queue 0x00 name    its message, apart so that a run does not rewrite it
//   0x3F time:8 revision:8              when the leader has to look at it, unless it is paused; value: its key
#pragma once

#include "cluster/queue/types/schedule.hpp"

#include <string_view>

namespace burrow::queue {

struct stored_schedule {
  schedule item{};      ///< without its message
  hash128 message_hash; ///< of that key and value, so that deleting a queue reads no message
  std::uint64_t message_bytes = 0;
  bool has_group = false;
  message_id last_message{}; ///< valid if `low` is not 0
  bool operator==(const stored_schedule&) const = default;

  /// The time in its 0x3F key.
  [[nodiscard]] instant wake_time() const {
    if (item.retry_at != no_instant) return item.retry_at;
    return item.due != no_instant ? item.due : item.since;
  }
};

namespace key {
inline constexpr char schedule_family = 0x3D, schedule_message_family = 0x3E, schedule_due_family = 0x3F;
[[nodiscard]] std::string schedule(const queue_ref& queue, std::string_view name);
[[nodiscard]] std::string schedule_message(const queue_ref& queue, std::string_view name);
[[nodiscard]] std::string schedule_due(instant at, std::uint64_t revision);
/// Reads a 0x3D or 0x3E key. False if it is malformed.
[[nodiscard]] bool read_schedule(std::string_view key, queue_ref& queue, std::string& name);
} // namespace key

[[nodiscard]] std::string encode(const stored_schedule& stored);
[[nodiscard]] std::string encode(const schedule_message& message);
/// Nothing if encode() could not have produced these bytes.
[[nodiscard]] std::optional<stored_schedule> decode_schedule(std::string_view key, std::string_view bytes);
[[nodiscard]] std::optional<schedule_message> decode_schedule_message(std::string_view bytes);

} // namespace burrow::queue
