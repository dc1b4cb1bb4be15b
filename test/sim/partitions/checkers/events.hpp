// What the checkers are shown: each applied entry, and each request of a client with its result.
#pragma once

#include "cluster/queue/machine.hpp"
#include "cluster/routing/operation.hpp"

#include <span>

namespace burrow::partition_sim {

/// An entry has one command.
struct applied_entry {
  shard_id shard;
  const queue::command& command;
  const queue::outcome& outcome;

  [[nodiscard]] const queue::reply& reply() const { return outcome.replies.front(); }
  /// Whether the reply is the kept one of an earlier copy.
  [[nodiscard]] bool is_repeated() const { return !outcome.repeated.empty(); }
  /// The command, if it is of this kind and has run just now.
  template <class Action>
  [[nodiscard]] const Action* ran() const {
    const bool is_refused = std::holds_alternative<queue::layout_mismatch>(reply()) ||
                            std::holds_alternative<queue::refused_reply>(reply());
    return is_refused || is_repeated() ? nullptr : std::get_if<Action>(&command.what);
  }
};

struct client_request {
  operation what;
  instant started;
};

/// The messages of a take or a list.
[[nodiscard]] inline std::span<const queue::message> messages_of(const operation_result& outcome) {
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome.what)) return taken->items;
  if (const auto* const page = std::get_if<queue::messages_answer>(&outcome.what)) return page->items;
  return {};
}

[[nodiscard]] inline bool is_stored(const queue::insert_result& item) {
  return item.status == queue::insert_status::created || item.status == queue::insert_status::replaced;
}

} // namespace burrow::partition_sim
