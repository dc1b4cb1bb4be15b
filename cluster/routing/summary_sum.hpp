// Adds up the partitions of a queue, for its statistics and for lists of queues.
#pragma once

#include "cluster/queue/types/query.hpp"

#include <algorithm>

namespace burrow::partitioning {

/// no_instant counts as none.
[[nodiscard]] inline instant earliest_of(instant a, instant b) {
  return a == no_instant || (b != no_instant && b < a) ? b : a;
}

/// Adds the counts of another partition, and keeps the greater ages.
inline void add_summary(queue::queue_summary& sum, const queue::queue_summary& more) {
  // The next message comes from a partition that has one to take. no_instant means now, and is the lowest value.
  const bool has_backlog = sum.visible > sum.blocked, adds_backlog = more.visible > more.blocked;
  if (has_backlog == adds_backlog ? more.rate_due < sum.rate_due : adds_backlog) sum.rate_due = more.rate_due;
  sum.visible += more.visible;
  sum.delayed += more.delayed;
  sum.claimed += more.claimed;
  sum.moving += more.moving;
  sum.blocked += more.blocked;
  sum.bytes += more.bytes;
  sum.schedules += more.schedules;
  sum.oldest_created = earliest_of(sum.oldest_created, more.oldest_created);
  sum.oldest_visible_since = earliest_of(sum.oldest_visible_since, more.oldest_visible_since);
  sum.discards += more.discards;
  sum.endings += more.endings;
  sum.next_expiry.merge(more.next_expiry);
  sum.has_settings = sum.has_settings || more.has_settings;
}

inline void add_group_waits(queue::group_waits& sum, const queue::group_waits& more) {
  sum.last_hold = std::max(sum.last_hold, more.last_hold);
  sum.held = {sum.held.count + more.held.count, earliest_of(sum.held.first_until, more.held.first_until)};
  sum.limited = {sum.limited.count + more.limited.count,
                 earliest_of(sum.limited.first_until, more.limited.first_until)};
  if (more.backlog_since) sum.backlog_since = earliest_of(sum.backlog_since.value_or(no_instant), *more.backlog_since);
  auto& holds = sum.first_holds;
  holds.insert(holds.end(), more.first_holds.begin(), more.first_holds.end());
  std::ranges::sort(holds);
  holds.resize(std::min(holds.size(), queue::named_holds_max));
}

inline void add_stats(queue::stats_answer& total, const queue::stats_answer& more) {
  add_summary(total.summary, more.summary);
  add_group_waits(total.groups, more.groups);
  total.last_minute += more.last_minute;
  total.retrying += more.retrying;
  total.republished += more.republished;
  total.setbacks += more.setbacks;
  total.parts += more.parts;
  total.uncounted = std::max(total.uncounted, more.uncounted);
  total.queue_exists = total.queue_exists || more.queue_exists;
  total.now = std::max(total.now, more.now);
}

} // namespace burrow::partitioning
