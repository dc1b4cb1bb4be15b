// The one way into a queue. Inserts, copies, dead letters, redrives and restores all call enter_queue(), which applies
// those rules of the queue that types/arrival_rules.hpp lists for their kind.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/types/arrival_rules.hpp"

#include <optional>

namespace burrow::queue {

struct sequenced_item;

/// The part of a client's request that the rules need besides the message.
struct insert_request {
  const insert& command;
  const insert_item& item;
  const sequenced_item* sequence = nullptr; ///< its producer's state, if it has a sequence number
};

struct arrival {
  arrival_kind kind = arrival_kind::insert;
  message item{};        ///< without a place; with the delay and the expiry that it brings along
  bool keeps_id = false; ///< otherwise it gets a new one
  /// If set, the queue's `default_ttl` replaces its expiry. This is the ttl where the queue has none; 0 = never.
  std::optional<duration> fallback_ttl{};
  bool keeps_ttl_start = true; ///< that ttl counts from item.ttl_start() and not from now
  /// If set, it is delayed at least by the queue's `default_hide`. This is the delay where the queue has none.
  std::optional<duration> fallback_delay = duration{0};
  const insert_request* request = nullptr; ///< required for an insert
};

struct arrival_outcome {
  std::optional<held> stored{}; ///< a topic returns the message without having stored it
  bool replaced = false;
  bool leaves_copies = false; ///< of the message that it replaced
  std::uint64_t dropped = 0;  ///< older messages that made room
};

/// Stores the message, which is moved out of `in`. Only an insert can be refused, with the errors of insert_result.
/// Other kinds have paid for their work already. Check txn.ok().
[[nodiscard]] errc enter_queue(work& txn, queue_state& queue, arrival& in, arrival_outcome& out);

/// A pause refuses a whole request, so its caller checks it before the first message.
[[nodiscard]] inline bool is_paused_for(const queue_record& queue, arrival_kind kind) {
  return applies(arrival_rule::pause, kind) && queue.rules.pause_insert.value_or(false);
}

} // namespace burrow::queue
