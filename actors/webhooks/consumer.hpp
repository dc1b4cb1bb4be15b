// The consumer of one delivery queue: decides when to claim, what to send next, and what becomes of a message after
// its attempt. It keeps nothing that a new leader would need, because the queue counts attempts as claims. Pure.
#pragma once

#include "actors/webhooks/attempt_reports.hpp"
#include "actors/webhooks/budget.hpp"
#include "actors/webhooks/lanes.hpp"
#include "actors/webhooks/request.hpp"
#include "cluster/queue/types/query.hpp"
#include "cluster/replica/effect.hpp"

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace burrow::webhooks {

/// With the default timeout or a shorter one.
inline constexpr duration claim_time{30'000};
[[nodiscard]] duration claim_time_of(const destination& to);

struct reservation {
  resource kind = resource::small_bodies;
  std::size_t bytes = 0;
};

struct claimed_message {
  queue::message message{};
  shared_bytes body{};
  duration claimed_at{}; ///< when the take was sent, so the claim lasts at least claim_time from then
  reservation memory{};
  lane from = lane::fresh;
};

/// After `paused` and `throttled` the request does not count as an attempt.
enum class disposition : std::uint8_t { delivered, retried, dead_lettered, dropped, paused, throttled };

/// All durations named `now` are steady time.
class consumer {
 public:
  consumer(destination_ptr to, duration now);

  /// From now on the cluster has `settle` and keeps recent attempts.
  void enable_controls() { has_controls_ = true; }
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
  /// The memory that must be reserved for the next take. That take must not load a larger body.
  [[nodiscard]] reservation take_memory() const;
  [[nodiscard]] queue::take begin_take(duration now);
  /// Null if the take failed. Messages that do not fit into the take's memory are unclaimed.
  void taken(queue::take_reply* reply, std::vector<shared_bytes> bodies, duration now);

  [[nodiscard]] bool can_send(duration now) const;
  [[nodiscard]] claimed_message begin_attempt(duration now);
  /// `sent_to` is what to() was when the attempt began.
  disposition attempted(const claimed_message& sent, const destination& sent_to, const attempt_outcome& outcome,
                        duration now);
  [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
  /// For the open take, the claimed messages and the requests. Only begin_take() raises it.
  [[nodiscard]] const per_resource<std::size_t>& memory() const { return memory_; }
  /// Its last attempt did not fail, and nothing suggests that its requests hang.
  [[nodiscard]] bool is_responsive(duration now) const;

  [[nodiscard]] std::vector<std::string> take_log_lines() { return log_.take_lines(); }
  /// The commands that are due. Each can be repeated safely. command_ended() must follow each.
  [[nodiscard]] std::vector<queue::command> take_commands(duration now);
  void command_ended(const queue::command& command);
  /// The next time at which any answer above changes by itself.
  [[nodiscard]] duration next_wake(duration now) const;

 private:
  /// What the last take, and the last one for new messages, asked for.
  struct turn {
    bool took_retries = false, took_newest = false;
  };
  struct open_take {
    duration sent{};
    reservation memory{};
    take_range range = take_range::all;
    std::size_t limit = 0;
    std::uint64_t revision = 0;
    turn before{};
  };

  [[nodiscard]] bool is_active() const { return !is_retired_ && !to_->view.paused && to_->problem.empty(); }
  [[nodiscard]] bool has_visible() const { return has_fresh_ || has_retries_; }
  [[nodiscard]] std::size_t concurrency() const;
  [[nodiscard]] std::size_t room(lane which) const;
  [[nodiscard]] std::optional<take_range> next_range(duration now) const;
  void note_remainder(const open_take& take, const queue::take_reply& reply, bool is_cut, duration now);
  [[nodiscard]] std::deque<claimed_message>::const_iterator next_to_send(duration now) const;
  template <class Predicate>
  void unclaim_if(Predicate matches);
  void unclaim(const queue::message& message, lane from);
  void unclaim_all_with(const claimed_message& sent);
  void pause_as_gone(duration now);
  void return_stale(duration now);
  void throttle(duration pause, duration now);
  [[nodiscard]] disposition settle_failure(const queue::message& message, const attempt_outcome& outcome);
  void settle(const queue::message& message, queue::job_outcome outcome, duration delay, std::string error);
  void adapt_pace(const claimed_message& sent, const attempt_outcome& outcome, duration now);
  [[nodiscard]] queue::subscribe& add_report();

  destination_ptr to_;
  lanes lanes_;
  attempt_reports reports_;
  failure_log log_;
  std::deque<claimed_message> claimed_;    ///< not sent yet, oldest first
  std::set<std::string> groups_in_flight_; ///< only of an ordered queue
  std::vector<queue::target> to_remove_;
  std::vector<queue::command> commands_;
  per_resource<std::size_t> memory_;
  std::size_t claimed_bytes_ = 0; ///< the memory of `claimed_`
  std::size_t message_bytes_ = 1; ///< the most that a message of the last take needed
  std::size_t in_flight_ = 0, open_unclaims_ = 0;
  std::size_t prefetch_ = 0; ///< messages to claim beyond those that can be in flight
  std::size_t requests_since_throttle_ = 0;
  std::optional<std::size_t> deliveries_since_throttle_; ///< nothing: the receiver has not asked for a pause
  duration not_before_{0}, throttled_until_{0}, responsive_until_{0};
  duration take_retries_at_{0};
  duration look_at_ = duration::max();
  std::optional<open_take> take_;
  turn turn_;
  bool has_fresh_ = false, has_retries_ = false; ///< the queue may have such messages to take
  bool is_looking_ = false, is_removing_ = false, is_retired_ = false;
  bool has_controls_ = false;
};

} // namespace burrow::webhooks
