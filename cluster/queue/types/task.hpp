// Tasks: long work on the messages of one queue, which is either a redrive or a purge by age. A task is stored at the
// queue's home. On every other partition it has a part, which is a task of that shard (commands/moves/README.md).
#pragma once

#include "cluster/base/name_patterns.hpp"
#include "cluster/queue/types/message.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::queue {

using task_id = strong<struct task_tag, std::uint64_t>; ///< unique in its shard
/// As clients see it: "t-" and lower-case hexadecimal digits. parse_task() is the inverse.
[[nodiscard]] std::string text_of(task_id id);
[[nodiscard]] std::optional<task_id> parse_task(std::string_view text);

/// Set in the id of a purge. Purges are stored and listed apart from redrives, and run at the same time as those.
inline constexpr std::uint64_t purge_id_bit = std::uint64_t{1} << 62U;
[[nodiscard]] constexpr bool is_purge(task_id id) { return (id.value & purge_id_bit) != 0; }

inline constexpr std::size_t unfinished_tasks_max = 32; ///< redrives of one queue that run or wait
inline constexpr std::size_t task_origins_max = 16;     ///< as many as a key has patterns
inline constexpr std::size_t purges_page_max = 500;
inline constexpr duration purge_kept_for = std::chrono::hours(24);
inline constexpr duration purge_age_max = std::chrono::seconds(315'360'000);

enum class task_state : std::uint8_t { running = 0, done = 1, cancelled = 2, failed = 3 };
[[nodiscard]] std::string_view to_string(task_state s);

/// A task as clients see it (native.md section 12). moved, skipped and failed are exact, remaining is approximate.
struct task_view {
  task_id id;
  task_state state = task_state::running;
  std::uint64_t moved = 0, skipped = 0, failed = 0, remaining = 0; ///< a purge counts what it deleted as moved
  instant started, finished;                                       ///< finished: no_instant = it is not
  std::optional<std::string> to;                                   ///< nothing: each message to where it came from
  std::uint64_t limit = 0;                                         ///< 0 = none
  std::uint32_t max_per_second = 0;
  std::optional<duration> older_than{}; ///< of a purge: it deletes messages that were this old when it started
  bool operator==(const task_view&) const = default;
};

/// Selects the messages of a redrive.
struct task_filter {
  std::string from;   ///< only dead letters from this queue; empty = any
  std::string reason; ///< only dead letters with this reason, or `none` for other messages; empty = any
  /// The queue patterns of the client's key. A dead letter from a queue outside them counts as an ordinary message.
  std::vector<std::string> origins;
  bool operator==(const task_filter&) const = default;

  [[nodiscard]] bool is_selective() const { return !from.empty() || !reason.empty(); }
  /// Null if the message is not a dead letter.
  [[nodiscard]] const dead_letter_origin* origin_of(const message& m) const {
    return m.dead_letter && matches_patterns(origins, m.dead_letter->queue) ? &*m.dead_letter : nullptr;
  }
  [[nodiscard]] bool selects(const message& m) const {
    const auto* const origin = origin_of(m);
    if (!from.empty() && (origin == nullptr || origin->queue != from)) return false;
    return reason.empty() || reason == (origin != nullptr ? std::string_view(origin->reason) : "none");
  }
};

/// The messages of a task on a partition other than the home: a range of places, or of positions in the task's ids.
struct task_part {
  shard_id shard;
  std::uint64_t from = 0, until = 0; ///< `until` is one past the last
  bool operator==(const task_part&) const = default;
};

/// The task at the home that a part belongs to. A home that lost data may reuse an id, but not with the same time.
struct task_parent {
  task_id id;
  instant started;
  bool operator==(const task_parent&) const = default;
};

/// Makes a `redrive` start a part. If the part exists already, the reply has its current state.
struct part_request {
  task_parent parent;
  std::uint64_t until = 0; ///< one past its last place; not used with ids
  bool cancels = false;    ///< the part is cancelled, so a delayed request cannot start it any more
  duration date_offset{0}; ///< of the home, by whose shard time the parent started
  bool operator==(const part_request&) const = default;
};

/// What a `redrive` carries from version_task_parts on. A node reads the partitions first, because apply cannot.
struct task_plan {
  task_filter filter;
  std::optional<duration> older_than; ///< the task is a purge
  std::vector<task_part> parts;       ///< in the order in which they run, after the home's own messages
  std::uint64_t expected = 0;         ///< how many messages are selected, in all partitions
  bool lacks_origin = false;          ///< none of them came from another queue
  std::optional<part_request> part;   ///< set by the home, instead of the three fields above
  bool operator==(const task_plan&) const = default;
};

/// The counts of a part.
struct part_progress {
  task_id id; ///< on its own shard; 0 = the part is not known to exist
  std::uint64_t moved = 0, skipped = 0, failed = 0;
  bool operator==(const part_progress&) const = default;
};

/// What a partition responded about its part. `running` with the id 0 means that the partition has lost the part.
struct part_report {
  shard_id shard;
  task_state state = task_state::running;
  part_progress progress{};
  bool operator==(const part_report&) const = default;
};

} // namespace burrow::queue
