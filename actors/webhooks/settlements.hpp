// The commands that end a consumer's claims, gathered into batches. Each can be sent twice safely, because it names a
// claim. Pure.
#pragma once

#include "actors/webhooks/request.hpp"
#include "cluster/queue/types/command.hpp"

#include <string>
#include <vector>

namespace burrow::webhooks {

class settlements {
 public:
  void acknowledge(const queue::message& message);
  /// Deletes a message that was not delivered.
  void give_up(const queue::message& message);
  /// Makes the message visible again. Its claim does not count as an attempt.
  void unclaim(const queue::message& message);
  /// Makes it a dead letter although the subscription names no queue for them. If that is refused, it is given up.
  void reject(const queue::message& message, const default_dead_letters& target, std::string error);
  void settle(const queue::message& message, queue::job_outcome outcome, duration delay, std::string error);

  /// command_ended() must follow each.
  [[nodiscard]] std::vector<queue::command> take_commands(const queue_ref& delivery_queue);
  /// `reply` is null if none came.
  void command_ended(const queue::command& command, const queue::targets_reply* reply);

  [[nodiscard]] bool has_unsent() const { return !unsent_.empty() || !acknowledged_.empty(); }
  [[nodiscard]] bool is_unclaiming() const { return open_unclaims_ > 0; }

 private:
  std::vector<queue::action> unsent_;
  std::vector<queue::target> acknowledged_;
  std::size_t open_unclaims_ = 0; ///< commands that have not ended, whether sent or not
  bool is_acknowledging_ = false; ///< one such command is sent at a time, so that batches form
};

} // namespace burrow::webhooks
