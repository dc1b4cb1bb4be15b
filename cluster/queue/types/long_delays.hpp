// A delay must not lose its message: if it is long, a ttl that comes from a default starts when the delay ends
// (version_ttl_after_delay). A ttl that a client gave always starts with its request.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <chrono>
#include <optional>

namespace burrow::queue {

class view;

/// The longest delay of SQS. Up to this, the ttl runs during the delay, as on Amazon.
inline constexpr duration short_delay_max = std::chrono::minutes(15);

/// `ttl` 0 means never.
[[nodiscard]] constexpr bool is_long_delay(duration delay, duration ttl) {
  return ttl.count() > 0 && delay > short_delay_max && delay * 2 > ttl;
}

/// The delay of an insert, which may come from a default.
[[nodiscard]] duration delay_of(const queue_rules& rules, const insert_item& item, const defaults& fallback);

// For shards that do not run that version yet.

/// Whether an item has no ttl and asks for a delay that is long in some queues.
[[nodiscard]] bool asks_for_long_delay(const insert& command);
/// Nothing if the queue's record is not in memory.
[[nodiscard]] std::optional<queue_rules> loaded_rules(const queue_ref& queue, view& state);
/// Gives each item with a long delay the explicit ttl that has the same effect, as far as max_ttl allows. False if a
/// message would expire before it is due even so.
[[nodiscard]] bool extend_ttls(insert& command, const queue_rules& rules);

} // namespace burrow::queue
