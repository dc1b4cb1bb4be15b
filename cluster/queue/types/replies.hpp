// Functions that interpret replies.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <algorithm>
#include <optional>

namespace burrow::queue {

/// The command changed nothing, and would not have been refused had there been more room in the account.
[[nodiscard]] inline bool lacked_room(const reply& outcome) {
  if (const auto* const put = std::get_if<insert_reply>(&outcome))
    return std::ranges::all_of(put->items, [](const auto& item) { return item.status == insert_status::failed; }) &&
           std::ranges::any_of(put->items, [](const auto& item) { return item.problem == errc::quota_exceeded; });
  if (const auto* const set = std::get_if<settings_reply>(&outcome)) return set->problem == errc::quota_exceeded;
  if (const auto* const sub = std::get_if<subscription_reply>(&outcome)) return sub->problem == errc::quota_exceeded;
  if (const auto* const done = std::get_if<done_reply>(&outcome)) return done->problem == errc::quota_exceeded;
  const auto* const task = std::get_if<task_reply>(&outcome);
  return task != nullptr && task->problem == errc::quota_exceeded;
}

struct hold_status {
  log_index quiet_since; ///< 0 = something has arrived since the last hold, or there was none
  log_index index;       ///< of the entry that replied
};

/// Reads the reply to hold_arrivals. Returns nothing for any other reply.
[[nodiscard]] inline std::optional<hold_status> hold_status_of(const reply& to_hold) {
  const auto* const done = std::get_if<done_reply>(&to_hold);
  if (done == nullptr || done->problem != errc::ok) return std::nullopt;
  byte_reader in(done->value);
  const hold_status status{{in.u64()}, {in.u64()}};
  return in.done() ? std::optional(status) : std::nullopt;
}

} // namespace burrow::queue
