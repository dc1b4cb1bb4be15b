// Monitors for an actor that thousands of others watch. CAF keeps an actor's monitors in a linked list, and demonitor()
// walks all of it. When 10 000 queue actors ended together, that blocked the workers for seconds.
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>

#include <map>
#include <memory>
#include <mutex>

namespace burrow {

/// Any thread. Create it with std::make_shared, once per actor system: each one stays attached to the actors it
/// watched.
class shared_monitor : public std::enable_shared_from_this<shared_monitor> {
 public:
  /// `observer` gets a down_msg when `target` ends, or at once if it has ended. Neither is kept alive.
  void monitor(const caf::actor& target, const caf::actor_addr& observer);
  void demonitor(const caf::actor& target, caf::actor_id observer);

 private:
  void notify(const caf::actor_addr& target, const caf::error& reason);

  std::mutex mutex_;
  std::map<caf::actor_id, std::map<caf::actor_id, caf::actor_addr>> observers_; ///< by target
};

} // namespace burrow
