// What a queue may ask of the outside. Effects are data, harmless when repeated, and dropped by followers.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/queue/types/discard_counts.hpp"
#include "cluster/queue/types/progress.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace burrow::queue {

/// Something in this queue may have become takeable: serve its waiters.
struct became_visible {
  queue_ref queue;
  std::uint64_t count = 1; ///< 0: some came in hidden, or are others now: only who asks for just that may match
  std::uint64_t left = ~std::uint64_t{0}; ///< of all that can be taken, when the entry ends: it may have claimed some
};

/// A subscription of this queue was created, changed, paused, resumed or deleted, or has expired.
struct subscriptions_changed {
  queue_ref source;
};

/// A schedule of this shard needs the scheduler. The leader repeats this until that has changed.
struct schedules_due {};

/// A line for the log. The leader derives these from `outcome::discards`, at a limited rate.
struct messages_discarded {
  queue_ref queue; ///< empty = several queues, too many to name
  discard_counts counts;
};

/// Copies entered a partition of a queue with `drop_oldest`. A router must check the limit of the whole queue.
struct overflow_possible {
  queue_ref queue;
};

/// Clients that wait for these jobs must read them again. Only a queue with keep_finished reports this.
struct jobs_ended {
  queue_ref queue;
  std::vector<std::string> ids;
  bool affects_all = false; ///< the queue was purged or deleted, or its settings have changed
};

using effect = std::variant<became_visible, subscriptions_changed, messages_discarded, schedules_due, overflow_possible,
                            jobs_ended>;

/// What one entry did to the messages of a queue, counted where it happens: for rates, no part of the state.
struct activity {
  std::uint64_t inserted = 0; ///< replaced ones too
  std::uint64_t claimed = 0;
  std::uint64_t deleted = 0; ///< by id, take or purge
  std::uint64_t expired = 0;
  std::uint64_t dead = 0;                  ///< moved to a dead-letter queue
  std::uint64_t retried = 0, rejected = 0; ///< outcomes that workers reported
  /// Attempts that ended, in any API. An attempt fails by an outcome, or when its claim expires or is cut to 0 s.
  std::uint64_t finished = 0, failed = 0;
  /// Among `failed`: first attempts that ended without an outcome. Someone may only have looked at the message.
  std::uint64_t abandoned = 0;
  std::uint8_t refused_by = 0; ///< bits of room_limit. The leader adds them, because few refusals have an entry
  /// Among `failed`: inserts of a message::republished. The worker acknowledges the failed message, which therefore
  /// counts as `finished` too.
  std::uint64_t republished = 0;
  bool operator==(const activity&) const = default;
  activity& operator+=(const activity& more) {
    inserted += more.inserted;
    claimed += more.claimed;
    deleted += more.deleted;
    expired += more.expired;
    dead += more.dead;
    retried += more.retried;
    rejected += more.rejected;
    finished += more.finished;
    failed += more.failed;
    abandoned += more.abandoned;
    refused_by |= more.refused_by;
    republished += more.republished;
    return *this;
  }
};
struct queue_activity {
  queue_ref queue;
  activity did;
};
/// What a tenant holds on this shard after the entry.
struct tenant_usage {
  tenant_id tenant;
  std::uint64_t queues = 0, bytes = 0, subscriptions = 0;
  bool wide = false; ///< the entry touched a partitioned queue. False does not mean that the account has none
  std::uint64_t schedules = 0;
};

} // namespace burrow::queue
