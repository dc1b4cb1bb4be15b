// The verdict on a queue. Lists, the dashboard, `queue show`, `doctor` and /metrics all show what judge_queue()
// returns, and have no rules of their own. The inputs are counts and settings, so no text here can contain a job's
// error. Pure.
#pragma once

#include "cluster/base/time.hpp"

#include <nlohmann/json.hpp>

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct survey;
struct surveyed_queue;

/// A few messages in a minute are no growth, and a queue that was just filled is not behind.
inline constexpr std::uint64_t growth_in_60_s = 6;
inline constexpr duration old_queue_age = std::chrono::minutes(5), idle_queue_age = std::chrono::minutes(1);
/// Attempts and messages have no limit by default, so a job that fails or waits for ever must be noticed.
inline constexpr std::uint32_t stuck_attempts = 20;
inline constexpr duration stuck_age = std::chrono::days(3);

enum class health_severity : std::uint8_t { ok, unknown, warn, bad };

/// The worst first. deploy/manual/queue-health.md defines them.
enum class health_state : std::uint8_t {
  // bad
  delivery_failing,
  failing,
  stalled,
  stranded,
  no_workers,
  full,
  subscription_failing,
  // warn
  expiring,
  discarded,
  stuck,
  results_evicted,
  parts_stalled,
  paused,
  subscription_paused,
  retrying,
  handed_back,
  dead_letters,
  has_dead_letters,
  claim_limit,
  behind,
  growing,
  republished, ///< shown as `retrying`. It ranks lower, so that it hides no state that an alert may wait for
  no_subscriptions,
  // neither a problem nor healthy
  checking,
  unknown,
  // ok
  unattended,
  rate_limited,
  groups_held,
  groups_limited,
  blocked,
  working,
  waiting,
  delayed,
  empty,
};
[[nodiscard]] health_severity severity_of(health_state state);
[[nodiscard]] std::string_view health_name(health_state state);
[[nodiscard]] std::string_view health_name(health_severity level);

/// All states that apply to a queue.
class queue_health {
 public:
  void add_if(bool applies, health_state state) { states_ |= applies ? bit(state) : 0; }
  [[nodiscard]] bool has(health_state state) const { return (states_ & bit(state)) != 0; }
  /// The worst of them.
  [[nodiscard]] health_state verdict() const {
    return static_cast<health_state>(std::countr_zero(states_ | bit(health_state::empty)));
  }
  [[nodiscard]] bool is_ok() const { return verdict() > health_state::unknown; }
  /// Those that are not ok, the worst first.
  [[nodiscard]] std::vector<health_state> problems() const;

 private:
  [[nodiscard]] static std::uint64_t bit(health_state state) {
    return std::uint64_t{1} << static_cast<unsigned>(state);
  }
  static_assert(static_cast<unsigned>(health_state::empty) < 64);
  std::uint64_t states_ = 0;
};

/// `all` supplies the time, and the queue's dead-letter queue and delivery queues if it has them.
[[nodiscard]] queue_health judge_queue(const survey& all, const surveyed_queue& queue);

// The texts need these parts of the rules.
[[nodiscard]] bool has_current_details(const survey& all, const surveyed_queue& queue);
/// The limits that the queue has reached, or that have refused an insert in the last minute: bits of queue::room_limit.
[[nodiscard]] unsigned limits_reached(const surveyed_queue& queue);
/// These two return delivery queues.
[[nodiscard]] std::vector<const surveyed_queue*> failing_subscriptions(const survey& all, const surveyed_queue& source);
[[nodiscard]] std::vector<const surveyed_queue*> paused_subscriptions(const survey& all, const surveyed_queue& source);

struct health_text {
  std::string label;
  std::string cause;
  std::string next_step{}; ///< empty if the state is ok
};
[[nodiscard]] health_text explain_health(health_state state, const survey& all, const surveyed_queue& queue);
/// The schema Health.
[[nodiscard]] nlohmann::ordered_json health_json(health_state state, const survey& all, const surveyed_queue& queue);

} // namespace burrow
