// How failing subscriptions and stranded messages appear in the admin API and among the events.
#pragma once

#include "actors/membership/placement_actor.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace burrow {

struct survey;
struct surveyed_queue;

/// Whether it is the delivery queue of a subscription that is failing, or that a 410 has paused.
[[nodiscard]] bool is_failing(const surveyed_queue& queue, instant now);
/// As in "has been failing since ..., most recently with status 401".
[[nodiscard]] std::string failure_text(const surveyed_queue& queue);
/// For a topic that holds messages; otherwise empty.
[[nodiscard]] std::string stranded_note(const surveyed_queue& queue);
/// The arguments of `burrow subscription`.
[[nodiscard]] std::string subscription_arguments(const queue_ref& delivery_queue);

/// Derives events from successive surveys, so every node has them, whichever one sends the requests. Thread-safe.
class delivery_events {
 public:
  void observe(const survey& latest);
  [[nodiscard]] std::vector<cluster_event> all() const;

 private:
  mutable std::mutex mutex_;
  std::map<queue_ref, bool> failing_; ///< by delivery queue: whether a 410 has paused it
  std::deque<cluster_event> events_;
};

} // namespace burrow
