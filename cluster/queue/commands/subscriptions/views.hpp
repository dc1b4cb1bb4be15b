// Reads subscriptions. Check w.ok() after each function.
#pragma once

#include "cluster/queue/records/subscription_records.hpp"
#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

[[nodiscard]] inline bool has_expired(const stored_subscription& x, instant now) {
  return x.is_closed || (x.record.expires != no_instant && x.record.expires <= now);
}

/// These two include subscriptions that have expired and are not deleted yet.
[[nodiscard]] std::optional<stored_subscription> read_subscription(work& w, std::string_view key);
[[nodiscard]] std::vector<stored_subscription> read_subscriptions(work& w, const queue_state& source);

/// Of a delivery queue. A pause by a user hides earlier failures.
[[nodiscard]] delivery_health health_of(const queue_record& delivery);
[[nodiscard]] subscription_view view_of(work& w, const stored_subscription& x);

[[nodiscard]] subscriptions_answer list_of(work& w, const queue_state& source, const list_subscriptions& what);
[[nodiscard]] subscriptions_answer list_of(work& w, const list_shard_subscriptions& what);

} // namespace burrow::queue
