// Recognizes replies that were refused because of an account's limits.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <algorithm>

namespace burrow::queue {

/// The command changed nothing, and would not have been refused had there been more room in the account.
[[nodiscard]] inline bool lacked_room(const reply& outcome) {
  if (const auto* const put = std::get_if<insert_reply>(&outcome))
    return std::ranges::all_of(put->items, [](const auto& item) { return item.status == insert_status::failed; }) &&
           std::ranges::any_of(put->items, [](const auto& item) { return item.problem == errc::quota_exceeded; });
  if (const auto* const set = std::get_if<settings_reply>(&outcome)) return set->problem == errc::quota_exceeded;
  if (const auto* const sub = std::get_if<subscription_reply>(&outcome)) return sub->problem == errc::quota_exceeded;
  const auto* const task = std::get_if<task_reply>(&outcome);
  return task != nullptr && task->problem == errc::quota_exceeded;
}

} // namespace burrow::queue
