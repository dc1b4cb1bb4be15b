// The linearizable reads of a leader, and the limits that keep one tenant's reads from delaying the others.
//
//   add() --> at the core --> indexed --> in its tenant's line --> evaluated --> bodies loaded
//
// | Limit  | Where                                                                                  |
// |--------|----------------------------------------------------------------------------------------|
// | number | has_room_for()                                                                         |
// | time   | read_turns.hpp                                                                         |
// | bytes  | no page is evaluated while the tenant's earlier ones wait for bodies (state/bodies.hpp) |
//
// Pages and short reads have separate turns, so that a tenant's searches do not delay the looks of its own takes.
#pragma once

#include "cluster/replica/context.hpp"
#include "cluster/replica/message_writes.hpp"
#include "cluster/replica/read_turns.hpp"
#include "cluster/replica/state/bodies.hpp"

#include <map>
#include <optional>
#include <vector>

namespace burrow {

class read_queue {
 public:
  read_queue(replica_context& with, const response_bodies& bodies);

  /// A tenant may have half of the reads that a shard can hold.
  [[nodiscard]] bool has_room_for(const queue::query& query) const;
  void add(question what);
  [[nodiscard]] std::size_t size() const { return size_; }

  /// Whether some were added since the last ask_core().
  [[nodiscard]] bool has_new() const { return !new_.empty(); }
  /// Has the core find one index for all that were added. Only while it leads.
  void ask_core();
  /// What the core found. Returns the answers if there can be none.
  [[nodiscard]] std::vector<answer_effect> indexed(const raft::read_result& found);
  /// For every entry, in order.
  void note_applied(const queue::delta& changes) { writes_.note(in_.applied.index, changes, in_.now.steady); }

  struct answered {
    question what;
    queue::answer found;
  };
  /// Once in each turn of the replica.
  void begin_turn();
  /// Nothing if no further read can be answered now. Errors: of the store.
  [[nodiscard]] result<std::optional<answered>> next_answer();
  /// When the reads that have paused continue.
  [[nodiscard]] std::optional<duration> wake() const;
  [[nodiscard]] std::uint64_t pauses() const { return short_reads_.pauses() + pages_.pauses(); }

  /// Nobody is answered any more. Returns who asked, in order.
  [[nodiscard]] std::vector<correlation_id> drop_all();

 private:
  void line_up_applied();
  [[nodiscard]] result<std::optional<answered>> evaluate(read_turns& turns, waiting_read& read);
  void uncount(const queue::query& query);

  replica_context& in_;
  const response_bodies& bodies_;
  read_list new_; ///< not yet given to the core
  std::map<raft::read_id, read_list> at_core_;
  std::map<log_index, read_list> indexed_; ///< until that index is applied
  read_turns short_reads_, pages_;
  message_writes writes_;
  std::map<tenant_id, std::size_t, std::less<>> sizes_; ///< none is 0
  std::size_t size_ = 0;
  std::uint64_t arrivals_ = 0;
};

} // namespace burrow
