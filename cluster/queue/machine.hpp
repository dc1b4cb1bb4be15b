// The queue machine: apply(meta, command, view) → replies + effects + delta. Pure, total, deterministic, versioned.
// It keeps nothing between two calls, draws nothing from outside, and reads only through the view.
#pragma once

#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/outcome.hpp"
#include "cluster/queue/types/query.hpp"
#include "cluster/queue/types/view.hpp"

namespace burrow::queue {

/// Applies one entry. Total: every decodable entry gets its replies. At most limits::entry_messages_max messages are
/// examined or changed, due deadlines worked off before the commands included. The exception is an insert that is alone
/// in its entry: the copies for its queue's subscriptions may exceed that limit (commands/subscriptions/README.md).
[[nodiscard]] outcome apply(const apply_meta& meta, const entry_command& entry, view& state);

/// What this command would be answered by an entry at `meta`, if it would do nothing there: then it need not be logged.
/// Nothing: it would do something, or what it has to read is not here. Changes nothing.
[[nodiscard]] std::optional<reply> fruitless(const apply_meta& meta, const command& what, view& state);

/// Keys that apply(entry) will surely read, known without reading anything: one load instead of many.
[[nodiscard]] std::vector<load_request> keys(const entry_command& entry);

/// How many subscriptions the queue has. Nothing if its record is not in memory.
[[nodiscard]] std::optional<std::size_t> count_subscriptions(const queue_ref& source, view& state);

struct query_outcome {
  std::vector<load_request> missing; ///< as in outcome
  answer result;
};

/// Reads at shard time `now`, which may be later than the last applied time. Changes nothing.
[[nodiscard]] query_outcome ask(shard_id shard, instant now, const query& question, view& state);
/// The same on a shard whose date may differ from its time. The index of `meta` is 0.
[[nodiscard]] query_outcome ask(const apply_meta& meta, const query& question, view& state);

/// What the shard waits for: the earliest deadline (no_instant = none), and whether there is work that waits for none
/// (sweeps; messages in line for which there is room to move).
struct pending_work {
  std::vector<load_request> missing; ///< not empty: nothing else counts
  instant earliest;
  bool sweeping = false;
  instant schedule_due;               ///< the date when a schedule first needs the scheduler; no_instant = never
  std::uint64_t life = 1;             ///< as the state knows it (begin_life)
  std::uint16_t version = 0;          ///< of the machine, in force
  std::uint64_t moving = 0;           ///< messages that leave for other shards
  std::uint64_t tallies = 0;
  std::vector<shard_id> leaving_to;   ///< shards that something leaves for
  struct due_task {
    queue_ref queue;
    task_id task;
    instant due; ///< of its next step
  };
  std::vector<due_task> tasks; ///< running ones with a next step, earliest first; at most limits::tasks_driven_max
};
[[nodiscard]] pending_work pending(view& state);

// For tests: under a lower limit than limits::entry_messages_max, short queues behave like deep ones.

[[nodiscard]] outcome apply_within(std::size_t messages_max, const apply_meta& meta, const entry_command& entry,
                                   view& state);
[[nodiscard]] std::optional<reply> fruitless_within(std::size_t messages_max, const apply_meta& meta,
                                                    const command& what, view& state);
/// How much of that limit may go to due deadlines before any command.
[[nodiscard]] constexpr std::size_t due_within(std::size_t messages_max) {
  return messages_max / (limits::entry_messages_max / limits::entry_due_max);
}

} // namespace burrow::queue
