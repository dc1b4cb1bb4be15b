// The consumer of one delivery queue: decides when to claim, what to send next, and what becomes of a message after
// its attempt. It keeps nothing that a new leader would need, because the queue counts attempts as claims. Pure.
#pragma once

#include "actors/gateway/delivery/request.hpp"
#include "cluster/queue/query.hpp"
#include "cluster/replica/effect.hpp"

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace burrow::webhooks {

inline constexpr duration claim_time{30'000};
inline constexpr std::size_t requests_per_subscription = 8;

struct claimed_message {
  queue::message message{};
  shared_bytes body{};
  duration claimed_at{}; ///< when the take was sent, so the claim lasts at least claim_time from then
};

enum class disposition : std::uint8_t { delivered, retried, dead_lettered, dropped, paused };

/// All durations named `now` are steady time.
class consumer {
 public:
  consumer(destination_ptr to, duration now);

  void update(destination_ptr to, duration now);
  /// Starts nothing more until the next update(), and returns the messages that were claimed ahead.
  void retire();
  [[nodiscard]] const destination_ptr& to() const { return to_; }
  /// Retired, and with nothing left to send or to wait for except replies to its commands.
  [[nodiscard]] bool is_finished() const;

  /// The queue has changed. `visible`: it has a message to take.
  void notice(bool visible, duration now);
  /// Whether to send a `look` now. looked() must follow.
  [[nodiscard]] bool begin_look(duration now);
  /// Null if the look failed.
  void looked(const queue::look_answer* answer, const clock_reading& at);

  [[nodiscard]] bool can_take(duration now) const;
  /// With `only_one`, it claims no message ahead.
  [[nodiscard]] queue::take begin_take(duration now, bool only_one);
  /// Null if the take failed.
  void taken(queue::take_reply* reply, std::vector<shared_bytes> bodies, duration now);

  [[nodiscard]] bool can_send(duration now) const;
  [[nodiscard]] claimed_message begin_attempt();
  /// `sent_to` is what to() was when the attempt began.
  disposition attempted(const claimed_message& sent, const destination& sent_to, const attempt_outcome& outcome,
                        duration now);
  [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
  /// Of the bodies that are claimed and not sent yet.
  [[nodiscard]] std::size_t claimed_bytes() const;
  /// Its last attempt did not fail, and nothing suggests that its requests hang.
  [[nodiscard]] bool is_responsive(duration now) const;

  /// The commands that are due. Each can be repeated safely. removed() must follow a `remove`.
  [[nodiscard]] std::vector<queue::command> take_commands(duration now);
  void removed() { is_removing_ = false; }
  /// The next time at which any answer above changes by itself.
  [[nodiscard]] duration next_wake(duration now) const;

 private:
  [[nodiscard]] bool is_active() const { return !is_retired_ && !to_->view.paused && to_->problem.empty(); }
  [[nodiscard]] bool is_failing() const;
  [[nodiscard]] std::size_t concurrency() const { return is_failing() ? 1 : requests_per_subscription; }
  [[nodiscard]] std::size_t room() const;
  [[nodiscard]] std::deque<claimed_message>::const_iterator next_to_send() const;
  template <class Predicate>
  void unclaim_if(Predicate matches);
  [[nodiscard]] disposition settle_failure(const queue::message& message, const attempt_outcome& outcome);
  void hide(const queue::message& message, duration delay);
  void adapt_pace(bool delivered, duration since_claim, duration now);
  void note_outcome(const attempt_outcome& outcome, duration now);
  void report(queue::delivery_attempt attempt, bool pauses);

  destination_ptr to_;
  std::deque<claimed_message> claimed_;    ///< not sent yet, oldest first
  std::set<std::string> groups_in_flight_; ///< only of an ordered queue
  std::vector<queue::target> to_remove_;
  std::vector<queue::command> commands_;
  std::size_t in_flight_ = 0;
  std::size_t prefetch_ = 0; ///< messages to claim beyond those that can be in flight
  std::size_t failures_ = 0; ///< in a row
  duration not_before_{0}, responsive_until_{0};
  duration look_at_ = duration::max();
  std::optional<duration> take_sent_;
  std::optional<attempt_outcome> reported_, unreported_;
  duration reported_at_{0};
  bool has_visible_ = false, is_looking_ = false, is_removing_ = false, is_retired_ = false;
};

} // namespace burrow::webhooks
