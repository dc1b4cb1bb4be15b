#include "cluster/queue/types/long_delays.hpp"

#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/retention.hpp"

#include <algorithm>

namespace burrow::queue {

duration delay_of(const queue_rules& rules, const insert_item& item, const defaults& fallback) {
  const auto own = rules.default_hide_s;
  return bounded_hide(item.hide, own ? duration(std::chrono::seconds(*own)) : fallback.hide);
}

bool asks_for_long_delay(const insert& command) {
  return std::ranges::any_of(command.items, [&](const insert_item& item) {
    return !item.ttl && item.hide.value_or(command.fallback.hide) > short_delay_max;
  });
}

std::optional<queue_rules> loaded_rules(const queue_ref& queue, view& state) {
  work txn({}, state, 0);
  const queue_rules& rules = txn.open(queue).record.rules;
  return txn.ok() ? std::optional(rules) : std::nullopt;
}

bool extend_ttls(insert& command, const queue_rules& rules) {
  const duration retention = retention_of(rules, command.fallback.ttl);
  for (insert_item& item : command.items) {
    const duration delay = delay_of(rules, item, command.fallback);
    if (item.ttl || item.refused != errc::ok || !is_long_delay(delay, retention)) continue;
    duration ttl = bounded_ttl(delay + retention, {});
    if (rules.too_long(ttl)) ttl = std::chrono::seconds(rules.max_ttl_s.value_or(0));
    if (ttl <= delay) return false;
    item.ttl = ttl;
  }
  return true;
}

} // namespace burrow::queue
