// Proposals of this replica as a leader: those that wait for their turn, and the entries that carry them until each is
// applied or given up.
#pragma once

#include "cluster/replica/admission/admission.hpp"
#include "cluster/replica/context.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <vector>

namespace burrow {

class proposal_queue {
 public:
  explicit proposal_queue(replica_context& with)
      : in_(with) {}

  /// Moves from it only if it is accepted. Error: busy.
  [[nodiscard]] result<void> add(proposal& what, std::optional<std::size_t> unwritten_max) {
    return waiting_.add(what, unwritten_max);
  }
  /// Whoever waits for a turn is told that nothing was done.
  void refuse_waiting(errc why);
  /// Joins what waits into entries, as many as there is room for, and proposes them.
  void propose_waiting();

  /// Whether the core takes entries: it leads, and does not hand over.
  [[nodiscard]] bool is_open() const;
  /// Whether one more entry of its own is in bounds.
  [[nodiscard]] bool has_room() const { return open_.size() < limits::inflight_entries_max; }
  /// A command of the shard itself, alone in its entry. False: it is not open.
  bool propose_own(queue::command what);

  /// The entry is applied. Returns it if somebody here waits for it: others were told `unknown` when leadership ended.
  [[nodiscard]] std::shared_ptr<const local_entry> finish(const local_entry& applied);
  /// The outcome is unknown to whoever waits for an entry that may not be applied here, or for any.
  void give_up(bool all);

  [[nodiscard]] std::size_t backlog_of(const tenant_id& tenant) const { return waiting_.backlog_of(tenant); }
  [[nodiscard]] std::size_t waiting() const { return waiting_.waiting(); }
  [[nodiscard]] std::size_t commands() const { return waiting_.in_flight(); } ///< in entries
  [[nodiscard]] std::size_t bytes() const { return bytes_; }                  ///< of entries
  [[nodiscard]] bool has_clock() const { return has_clock_; }                 ///< proposed by itself

 private:
  struct open_entry {
    std::shared_ptr<const local_entry> local;
    log_index index;
  };
  [[nodiscard]] raft::command_bytes build_entry(std::vector<proposal> items);
  [[nodiscard]] raft::command_bytes encode(std::shared_ptr<local_entry> local, raft::command_bytes with);
  void propose(std::vector<raft::command_bytes> entries);
  void count_written();
  void written(const open_entry& what);
  void give_up(const open_entry& what);

  replica_context& in_;
  burrow::admission waiting_;   ///< not that of placement
  std::deque<open_entry> open_; ///< in log order
  std::size_t written_ = 0;     ///< of these, from the first on
  std::size_t bytes_ = 0;
  bool has_clock_ = false;
};

} // namespace burrow
