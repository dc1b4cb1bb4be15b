// How the ttl and the delay of a message follow from a request and the rules of its queue.
//
// The retention of a queue is the ttl of messages that have none of their own. A delay must not lose its message, so
// after a long delay such a ttl starts only when the delay ends (version_ttl_after_delay). A ttl that a client gave
// starts with its request. With a due time (`at`), every ttl starts then.
#pragma once

#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <chrono>
#include <optional>

namespace burrow::queue {

/// The requested ttl or hide, or else `fallback`, clamped to the range that a client may request.
[[nodiscard]] duration bounded_ttl(std::optional<duration> requested, duration fallback);
[[nodiscard]] duration bounded_hide(std::optional<duration> requested, duration fallback);
/// Likewise for the delay of an insert, which can be longer than a claim.
[[nodiscard]] duration bounded_delay(duration requested);
/// Whether a due time is beyond the longest delay.
[[nodiscard]] bool is_too_far_ahead(instant due, instant now);

/// A node's defaults while this machine version is in force. Before version_0_10, an unset ttl is four days.
[[nodiscard]] defaults defaults_under(std::uint16_t version, defaults node);
/// The queue's default_ttl or else `fallback`, within its max_ttl. 0 = never.
[[nodiscard]] duration retention_of(const queue_rules& rules, duration fallback);
/// Where the ttl of a message came from, or presumably came from, if its queue has had this retention.
[[nodiscard]] ttl_source source_of_ttl(const message& item, duration retention);
[[nodiscard]] constexpr bool follows_retention(ttl_source source) {
  return source == ttl_source::queue || source == ttl_source::presumed;
}
/// When a message that follows this retention expires.
[[nodiscard]] instant expiry_under(const message& item, duration retention);

inline constexpr duration overrun_max = std::chrono::hours(12);
/// Sets `expires` and `overrun_from`. Under a claim that outlives the ttl, the message expires when that claim runs
/// out, but at most overrun_max after `end`.
void set_ttl_end(message& item, instant end);
/// Whether its ttl is over, so that only its claim keeps it.
[[nodiscard]] inline bool is_overrunning(const message& item, instant now) {
  return item.overrun_from != no_instant && item.overrun_from <= now;
}
/// For a message that leaves its queue.
void forget_attempts(message& item);
/// For a message that is copied without the tallies: a part becomes an ordinary job, and a parent stops waiting.
void forget_parts(message& item);

/// A message does not enter a queue expired, because expiring it could start another move, and so on.
[[nodiscard]] constexpr instant not_yet_due(instant expires, instant now) {
  return expires == no_instant || expires > now ? expires : now + duration{1};
}

/// `ttl` 0 means never.
[[nodiscard]] constexpr bool is_long_delay(duration delay, duration ttl) {
  return ttl.count() > 0 && delay > limits::short_delay_max && delay * 2 > ttl;
}
/// The delay of an insert, which may come from a default.
[[nodiscard]] duration delay_of(const queue_rules& rules, const insert_item& item, const defaults& fallback);

} // namespace burrow::queue
