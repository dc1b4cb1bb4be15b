// Moves (cluster/README.md rule 19; native.md section 12): a message leaves a queue for another of the same tenant, by
// a dead-letter rule or by a redrive. If both queues lie on one shard that is one entry. Else it is three, and each may
// be repeated: S logs that it leaves, T logs `arrive`, and once T has answered S logs `left`. What these commands
// consist of is here; command.hpp has the commands, and commands/moves/README.md the reasons.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/queue/types/message.hpp"
#include "cluster/queue/types/task.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::limits {

inline constexpr std::size_t move_batch_messages_max = 256;  ///< in one `arrive` and one `left`
inline constexpr std::size_t move_batch_bytes_max = 1 * mib; ///< of bodies in one `arrive`, unless one is larger

} // namespace burrow::limits

namespace burrow::queue {

/// Where messages of a queue go that nobody could handle. A queue's owner sets it (settings.hpp).
struct dead_letter_rule {
  std::string queue;            ///< of the same tenant; not the queue itself
  shard_id shard;               ///< on which that queue lies (placement/route.hpp): apply knows no map
  std::uint16_t max_claims = 1; ///< 1 to limits::dead_letter_claims_max
  bool expired = false;         ///< a message whose ttl runs out moves, too
  /// What a move sets back is up to the dialect that made the rule: natively both.
  bool resets_claims = true, resets_ttl = true;
  /// The ttl that stands in where the target sets none: the default_ttl of server and dialect when the rule was made.
  std::int64_t fallback_ttl_s = 0; ///< 0 = never
  bool operator==(const dead_letter_rule&) const = default;
};

/// Where `reject` moves a job without a rule: NAME-dead, or NAME-dead.fifo from NAME.fifo. The dead letters of a
/// delivery queue go where those of its source would. Empty if that name would be too long.
[[nodiscard]] std::string default_dead_letter_queue(std::string_view queue);

/// Names a move of one pair of shards. `life` is that of the source (raised when it lost acknowledged data): what it
/// numbers after that must not be taken for what it numbered before.
struct move_number {
  std::uint64_t life = 1;
  std::uint64_t number = 0; ///< ascending from 1 for each pair; 0 = none
  auto operator<=>(const move_number&) const = default;
};

/// A move as its source knows it.
struct move_key {
  shard_id to;
  move_number number; ///< number 0: it waits for its turn and has none yet
  auto operator<=>(const move_key&) const = default;
};

/// Where a move goes. If a layout chose the shard, the route says which one and when.
struct move_route {
  shard_id shard{};
  std::uint64_t revision = 0; ///< of that layout; 0 = none
  instant chosen{};
  bool operator==(const move_route&) const = default;
};

/// A move that its target shard has not stored, because the message belongs to another partition.
struct redirected_move {
  move_number number;
  move_route route;
  bool operator==(const redirected_move&) const = default;
};

/// What became of a redriven dead letter's name in its dead-letter queue (commands/moves/job_names.hpp). Part of the
/// disk and log formats: never renumber.
enum class dead_letter_name : std::uint8_t {
  none = 0, ///< it never had one, or this is another kind of move
  kept = 1,
  lost = 2, ///< another message had it there
};

/// A message as it is to arrive: claims, origin and so on are set already, place and deadline of hiding are not.
struct moved_message {
  move_number number;
  queue_ref to;
  message what;                ///< body.n: index into the bodies that come along
  std::optional<duration> ttl; ///< its ttl begins anew: the target's default_ttl or, if it has none, this (0 = never)
  bool keeps_ttl_start = false; ///< that ttl counts from what.ttl_start() and not from the arrival
  bool needs_queue = false;     ///< the target refuses it unless `to` has settings
  instant delayed_until{};      ///< of a restored message or a subscription's copy; no_instant = visible
  bool is_copy = false;         ///< it comes from a subscription (version_arrivals)
  move_route route{};           ///< empty unless a layout chose the shard (version_arrivals)
  dead_letter_name naming = dead_letter_name::none; ///< from version_0_7
  bool operator==(const moved_message&) const = default;
};

} // namespace burrow::queue
