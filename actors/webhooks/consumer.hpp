// The consumer of one delivery queue. It keeps nothing that a new leader would need, because the queue counts attempts
// as claims. Pure.
//
//   queue ── taken() ──► waiting ── begin_attempt() ──► in flight ── attempted() ──► acknowledged, retried or given up
//     ▲                     │                               │
//     └───── unclaimed ─────┴───────────────────────────────┘
//
// This class only moves messages between those states. Its parts hold everything else, and none of them reads another:
// take_planner knows the queue, lanes and pace know the receiver, and settlements and attempt_reports hold the commands
// that are to be sent.
#pragma once

#include "actors/webhooks/attempt_reports.hpp"
#include "actors/webhooks/lanes.hpp"
#include "actors/webhooks/pace.hpp"
#include "actors/webhooks/request.hpp"
#include "actors/webhooks/settlements.hpp"
#include "actors/webhooks/take_planner.hpp"
#include "cluster/replica/effect.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace burrow::webhooks {

/// With the default timeout or a shorter one.
inline constexpr duration claim_time{30'000};
[[nodiscard]] duration claim_time_of(const destination& to);

struct claimed_message {
  queue::message message{};
  shared_bytes body{};
  duration claimed_at{}; ///< when the take was sent, so the claim lasts at least claim_time from then
  reservation memory{};
  lane from = lane::fresh;
};

/// After `paused` and `throttled` the request does not count as an attempt.
/// `rejected`: only the shard's reply tells whether the message is dead-lettered or dropped.
enum class disposition : std::uint8_t { delivered, retried, rejected, dead_lettered, dropped, paused, throttled };

/// All durations named `now` are steady time.
class consumer {
 public:
  /// `large_bytes_max` is the account's memory for large bodies.
  consumer(destination_ptr to, std::size_t large_bytes_max, duration now);

  void update(destination_ptr to, duration now);
  /// Starts nothing more until the next update(), and returns the messages that were claimed ahead.
  void retire() { is_retired_ = true; }
  [[nodiscard]] const destination_ptr& to() const { return to_; }
  /// Retired, and with nothing left to send or to wait for except replies to its commands.
  [[nodiscard]] bool is_finished() const;

  /// The queue has changed. `visible`: it has a message to take.
  void notice(bool visible, duration now) { planner_.notice(visible, now); }
  /// Whether to send a `look` now. peeked() must follow.
  [[nodiscard]] bool begin_peek(duration now);
  /// Null if the peek failed.
  void peeked(const queue::look_answer* found, const clock_reading& at);

  [[nodiscard]] bool can_take(duration now) const { return next_range(now).has_value(); }
  /// The memory that must be reserved for the next take. That take must not load a larger body.
  [[nodiscard]] reservation take_memory(duration now) const;
  [[nodiscard]] queue::take begin_take(duration now);
  /// Null if the take failed. Messages that do not fit into the take's memory are unclaimed.
  void taken(queue::take_reply* reply, std::vector<shared_bytes> bodies, duration now);

  [[nodiscard]] bool can_send(duration now) const;
  [[nodiscard]] claimed_message begin_attempt(duration now);
  /// `sent_to` is what to() was when the attempt began.
  disposition attempted(const claimed_message& sent, const destination& sent_to, const attempt_outcome& outcome,
                        duration now);
  [[nodiscard]] std::size_t in_flight() const {
    return lanes_.in_flight(lane::fresh) + lanes_.in_flight(lane::retries);
  }
  /// For the open take, the claimed messages and the requests. Only begin_take() raises it.
  [[nodiscard]] const per_resource<std::size_t>& memory() const { return memory_; }
  /// Its last attempt did not fail, and nothing suggests that its requests hang.
  [[nodiscard]] bool is_responsive(duration now) const;

  [[nodiscard]] std::vector<std::string> take_log_lines() { return log_.take_lines(); }
  /// The commands that are due. Each can be repeated safely. command_ended() must follow each.
  [[nodiscard]] std::vector<queue::command> take_commands(duration now);
  void command_ended(const queue::command& command, const queue::targets_reply* reply) {
    settlements_.command_ended(command, reply);
  }
  /// The next time at which any answer above changes by itself.
  [[nodiscard]] duration next_wake(duration now) const;

 private:
  struct open_take {
    planned_take plan{};
    duration sent{};
    std::uint64_t revision = 0; ///< of the subscription
  };

  [[nodiscard]] bool is_active() const { return !is_retired_ && !to_->view.paused && to_->problem.empty(); }
  [[nodiscard]] std::size_t concurrency() const { return pace_.concurrency(to_->controls().concurrency); }
  void check_invariants() const;

  /// How many more messages the lane can use.
  [[nodiscard]] std::size_t room(lane which) const;
  [[nodiscard]] take_demand demand(duration now) const;
  [[nodiscard]] std::optional<take_range> next_range(duration now) const;
  [[nodiscard]] take_usage keep_or_return(const open_take& take, std::vector<queue::message>& messages,
                                          std::vector<shared_bytes> bodies);

  void release(const reservation& memory);
  /// The caller must end the claim of each.
  [[nodiscard]] std::vector<claimed_message> remove_waiting(const std::function<bool(const claimed_message&)>& matches);
  void return_message(const claimed_message& claimed);
  void return_all_waiting();
  void return_stale(duration now);

  [[nodiscard]] std::deque<claimed_message>::const_iterator next_to_send(duration now) const;
  /// Returns `paused` or `throttled` if the request does not count as an attempt.
  [[nodiscard]] std::optional<disposition> note_response(const claimed_message& sent, const attempt_outcome& outcome,
                                                         duration now);
  void adapt_pace(bool is_delivered, duration since_claim);
  [[nodiscard]] disposition settle_failure(const queue::message& message, const attempt_outcome& outcome);

  std::size_t large_bytes_max_;
  destination_ptr to_;
  take_planner planner_;
  lanes lanes_;
  pace pace_;
  settlements settlements_;
  attempt_reports reports_;
  failure_log log_;

  std::optional<open_take> take_;
  std::deque<claimed_message> waiting_;    ///< claimed and not sent yet, oldest first; at most 256
  std::size_t waiting_bytes_ = 0;          ///< the memory of `waiting_`
  std::set<std::string> groups_in_flight_; ///< of an ordered queue; each has exactly one request
  per_resource<std::size_t> memory_;       ///< that of `take_`, `waiting_` and the requests in flight, and no more
  duration responsive_until_{0};
  bool is_retired_ = false;
};

} // namespace burrow::webhooks
