// How long a failed message waits for its next attempt (version_jobs).
#pragma once

#include "cluster/queue/types/message.hpp"
#include "cluster/queue/types/settings.hpp"

namespace burrow::queue {

/// `retry_delay`, or 1 s if that is 0, doubled for each earlier attempt and limited to `retry_delay_max`. Up to 20 % is
/// added, which depends only on the message's place and attempt, so that all replicas agree.
[[nodiscard]] duration back_off(const queue_rules& rules, const message& item);

/// Limits a delay that begins at `start` to half of the remaining ttl, so that waiting cannot make the message expire.
[[nodiscard]] duration cut_to_ttl(duration delay, const message& item, instant start);

/// Whether a delay that begins at `start` leaves a worker a second to claim the message before it expires.
[[nodiscard]] bool fits_ttl(duration delay, const message& item, instant start);

} // namespace burrow::queue
