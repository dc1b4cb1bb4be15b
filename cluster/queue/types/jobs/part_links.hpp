// What a message knows of a job with parts, as the parent or as a part (commands/parts/README.md; version_0_10).
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace burrow::queue {

/// Names a tally. Once its parent has lost the key, no message ever has it again.
struct parts_key {
  std::uint64_t serial = 0;     ///< 0 = none
  std::uint64_t group_hash = 0; ///< of the parts' group, so that the key alone finds their partition
  auto operator<=>(const parts_key&) const = default;
};

struct part_counts {
  std::optional<std::uint32_t> total{}; ///< nothing while the parent is sending
  std::uint32_t done = 0, failed = 0;
  bool operator==(const part_counts&) const = default;

  [[nodiscard]] bool is_complete() const { return total == done + failed; }
};

/// Part of the disk format: never renumber.
enum class parent_state : std::uint8_t {
  sending = 0, ///< or it has to send its parts again
  waiting = 1, ///< it is delayed, and reports renew that delay
  resumed = 2, ///< all parts have ended
};

struct parent_link {
  parts_key key{};
  std::string queue{};     ///< of the parts
  std::uint32_t round = 0; ///< counts the claims that have sent parts under this key
  parent_state state = parent_state::sending;
  part_counts counts{};
  // These describe the present round, and a move resets them.
  shard_id shard{};     ///< of the parent
  claim_id claim{};     ///< that began the round
  log_index reported{}; ///< tally_report::revision of `counts`; 0 = there was no report
  instant progressed{}; ///< when the wait began, or `counts` last changed
  bool operator==(const parent_link&) const = default;

  /// Whether users see it.
  [[nodiscard]] bool is_shown() const { return state != parent_state::sending; }
};

/// It stays with a dead letter, which is that part again after a redrive.
struct part_link {
  parts_key key{};
  std::uint32_t number = 0;
  queue_number tally{}; ///< tally_record::number while that tally counts the message as live; otherwise 0
  bool operator==(const part_link&) const = default;
};

} // namespace burrow::queue
