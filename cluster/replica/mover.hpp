// Which messages that leave for other shards have been handed over, which are to be sent again and when, and which
// requests wait for them. Pure book-keeping of one leadership: what leaves stands in the state, and all of it is read
// again by the next leader (cluster/README.md rule 19).
#pragma once

#include "cluster/queue/types/moves.hpp"
#include "cluster/replica/effect.hpp"
#include "cluster/replica/replica_limits.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace burrow {

class mover {
public:
  /// Something leaves for that shard, or perhaps does.
  void note(shard_id to) { targets_[to].more = true; }
  /// The state says that something leaves for that shard. If nobody is at it, it is sent from the start.
  void note_open(shard_id to);

  struct reading {
    shard_id to;
    queue::move_number after;
    std::uint32_t body_bytes_max = 0; ///< reserved for it: a larger body must not be loaded
  };
  /// The next piece to read; it counts as being read until read_done().
  [[nodiscard]] std::optional<reading> next_read(duration now);
  /// These were found beyond `after`; `more`: there are others. Returns those to be sent now, in order. A
  /// message whose body was too large to be loaded is read again when there is room for it.
  [[nodiscard]] std::vector<queue::moved_message> read_done(shard_id to, std::vector<queue::moved_message> found,
                                                            bool more);
  void read_failed(shard_id to, duration now);

  struct batch {
    std::vector<queue::move_number> numbers;
    std::size_t bytes = 0; ///< of bodies
  };
  /// Returns how many of them were sent before.
  std::size_t sent(shard_id to, correlation_id call, batch what, duration now);
  /// The target's answer to a call; false if nobody waits for it (any more).
  bool answered(correlation_id call, const result<queue::reply>& outcome, duration now);
  /// Calls without an answer for too long are given up: what they carried is sent again.
  void give_up_late(duration now);

  struct settled {
    shard_id to;
    std::vector<queue::move_number> numbers;
    std::vector<queue::move_number> refused{}; ///< of these, those whose queue does not exist
    std::vector<queue::redirected_move> redirected{};
  };
  /// What targets have said that they have, and nobody has logged yet: at most a batch.
  [[nodiscard]] std::optional<settled> take_settled();
  /// It is applied that these have left.
  void left(const settled& what);

  /// When next_read() or give_up_late() has something to do because of time.
  [[nodiscard]] std::optional<duration> wake() const;
  void clear() { *this = {}; }

 private:
  struct call {
    shard_id to;
    batch what;
    duration late;
  };
  struct target {
    bool more = false, being_read = false;
    queue::move_number read_up_to{0, 0}, sent_up_to{0, 0};
    std::set<queue::move_number> answered; ///< the target has them, and they have not left yet
    std::vector<queue::move_number> settled; ///< of these, those that nobody has logged
    std::set<queue::move_number> refused;    ///< of `settled`, those whose queue does not exist
    std::map<queue::move_number, queue::move_route> redirected; ///< of `settled`
    std::size_t open = 0;                  ///< calls
    std::uint32_t read_bytes = limits::move_batch_bytes_max; ///< to reserve for the next read, or reserved for this one
    unsigned failures = 0;
    bool in_order = false; ///< what was read last has groups: it goes alone, or it might be overtaken
    duration not_before{0};
  };
  [[nodiscard]] static std::size_t batches_max(const target& t) { return t.in_order ? 1 : limits::move_batches_max; }
  [[nodiscard]] static bool needs_read(const target& t) { return t.more && !t.being_read && t.open < batches_max(t); }
  void end_read(target& t);
  void again(target& t, shard_id to, duration now);
  std::map<correlation_id, call>::iterator end_call(std::map<correlation_id, call>::iterator at);

  std::map<shard_id, target> targets_;
  std::map<correlation_id, call> calls_;
  std::size_t bytes_ = 0; ///< of all calls and reads
  shard_id turn_;         ///< the first target to be read when there is room again
};

/// Replies that are held until what they caused has left, or for a second.
class held_replies {
public:
  void expect(correlation_id who, const std::vector<queue::move_key>& moves, duration until);
  /// The reply itself; it comes back if nothing holds it.
  [[nodiscard]] std::optional<reply_effect> add(reply_effect reply);
  /// The target did not take this message. Call it before left().
  void refused(const queue::move_key& move);
  /// These have left. Returns replies that nothing holds any more.
  [[nodiscard]] std::vector<reply_effect> left(const mover::settled& what);
  [[nodiscard]] std::vector<reply_effect> overdue(duration now);
  [[nodiscard]] std::vector<reply_effect> take_all();
  [[nodiscard]] std::optional<duration> wake() const;
  [[nodiscard]] bool full() const { return held_.size() >= limits::moves_held_replies_max; }

 private:
  struct held {
    std::set<queue::move_key> open, refused;
    duration until;
    std::optional<reply_effect> ready;
  };
  void release(std::map<correlation_id, held>::iterator at, std::vector<reply_effect>& out);

  std::map<correlation_id, held> held_;
  std::multimap<queue::move_key, correlation_id> waiting_;
  std::set<std::pair<duration, correlation_id>> deadlines_;
};

} // namespace burrow
