// The commands that end a consumer's claims, gathered into batches. Each can be sent twice safely, because it names a
// claim. Pure.
#pragma once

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
  void settle(const queue::message& message, queue::job_outcome outcome, duration delay, std::string error);

  /// command_ended() must follow each.
  [[nodiscard]] std::vector<queue::command> take_commands(const queue_ref& delivery_queue);
  void command_ended(const queue::command& command);

  [[nodiscard]] bool has_unsent() const { return !unsent_.empty() || !acknowledged_.empty(); }
  [[nodiscard]] bool is_unclaiming() const { return open_unclaims_ > 0; }

 private:
  std::vector<queue::action> unsent_;
  std::vector<queue::target> acknowledged_;
  std::size_t open_unclaims_ = 0; ///< commands that have not ended, whether sent or not
  bool is_acknowledging_ = false; ///< one such command is sent at a time, so that batches form
};

} // namespace burrow::webhooks
