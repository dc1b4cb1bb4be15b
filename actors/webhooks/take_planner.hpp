// What a consumer knows about its delivery queue, and therefore what it reads next: which range, with how much memory,
// and when it has to peek. It knows nothing about the receiver. Pure.
//
// The size of a message is known only after it has been claimed, but memory is reserved before that. A message that
// does not fit is returned, and the next take of the same range reserves enough for it. Each range has its own size,
// because takes of other ranges come in between and do not see that message.
#pragma once

#include "actors/webhooks/budget.hpp"
#include "actors/webhooks/lanes.hpp"
#include "cluster/queue/types/query.hpp"

#include <array>
#include <optional>

namespace burrow::webhooks {

/// The memory of a take. A message that needs more is large, and is taken alone.
inline constexpr std::size_t take_bytes = std::size_t{256} * 1024;

struct reservation {
  resource kind = resource::small_bodies;
  std::size_t bytes = 0;
};

/// What the consumer has room for.
struct take_demand {
  bool fresh = false, retries = false;
  bool is_split = false;     ///< otherwise one take serves both lanes, and only `fresh` counts
  bool tries_newest = false; ///< every second take of new messages starts at the newest
};

struct planned_take {
  take_range range = take_range::all;
  reservation memory{};
  std::size_t limit = 0; ///< at least 1
};

/// What the consumer did with the messages of a take.
struct take_usage {
  std::size_t largest_bytes = 0; ///< the most memory that one of them needs
  bool returned_any = false;
  bool ended_with_fresh = false; ///< the last message that it kept is a new one
};

/// `now` is steady time.
class take_planner {
 public:
  /// The queue has changed. `visible`: it has a message to take.
  void notice(bool visible, duration now);

  void peek_now(duration now) { peek_at_ = now; }
  /// duration::max() if no peek is needed.
  [[nodiscard]] duration peek_due() const;
  void begin_peek();
  /// `found` is null if the peek failed.
  void end_peek(const queue::look_answer* found, const clock_reading& at);

  [[nodiscard]] bool expects_messages() const { return expects_fresh_ || expects_retries_; }
  [[nodiscard]] bool expects_large_message() const;
  [[nodiscard]] duration retries_not_before() const { return retries_not_before_; }
  [[nodiscard]] std::optional<take_range> next_range(const take_demand& demand, duration now) const;
  [[nodiscard]] reservation memory_for(take_range range) const;
  /// `room` is the number of messages that the consumer can use.
  [[nodiscard]] planned_take begin_take(take_range range, std::size_t room);
  /// For a take that failed, call notice() instead.
  void end_take(const planned_take& take, const queue::take_reply& reply, const take_usage& usage, duration now);

 private:
  void update_size(take_range range, const queue::take_reply& reply, const take_usage& usage);

  /// By range: the memory that its next message is expected to need; 0 = unknown. Only a take of that range changes it.
  std::array<std::size_t, 4> message_bytes_{};
  /// Whether the queue may have such messages. After a take has cleared one, either a notice or a peek sets it again.
  bool expects_fresh_ = false, expects_retries_ = false;
  bool took_retries_ = false; ///< with the last take
  bool took_newest_ = false;  ///< with the last take of new messages
  duration retries_not_before_{0};
  duration peek_at_ = duration::max();
  bool is_peeking_ = false;
};

} // namespace burrow::webhooks
