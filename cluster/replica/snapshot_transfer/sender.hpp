// The leader's side of a snapshot transfer (cluster/README.md rule 15). A session pins the store as it is: the
// `applied` record in it says which index that is, since it lies in the batch of its delta. Chunks are read from the
// pin alone, so what one session hands out is one state, whatever is written meanwhile.
#pragma once

#include "cluster/replica/context.hpp"
#include "cluster/replica/snapshot_transfer/send_window.hpp"

#include <optional>
#include <vector>

namespace burrow {

class snapshot_sender {
 public:
  explicit snapshot_sender(replica_context& with)
      : in_(with) {}

  /// This follower needs an entry that the log has not got any more.
  void open(node_id to);
  void received(const raft::member& from, const pull_request& m);
  /// Errors: corrupt; then the store is damaged.
  [[nodiscard]] result<void> loaded(const session_load& load, std::vector<loaded_item> values);

  /// Ends sessions and catch-ups that have finished or stopped making progress. Neither has a limit on its duration.
  void close_late();
  void close_all();
  /// The log must be kept above this index: for a running copy, or for a follower that is catching up after one.
  [[nodiscard]] std::optional<log_index> lowest() const;
  /// How much of its snapshot this follower has acknowledged; 0 if it is not copying one.
  [[nodiscard]] std::uint64_t copied_bytes(node_id node) const;

 private:
  struct session {
    raft::session_id id;
    node_id to;
    log_index at;      ///< 0 = not known yet
    bool gaps = false; ///< pull_chunk::gaps
    duration used{0};
    send_window window{};
  };
  /// A follower that has its copy and now needs the entries that were written meanwhile.
  struct catch_up {
    node_id to;
    log_index reached;
    std::uint64_t lag_max = 0; ///< entries; beyond this it is losing ground and will not catch up
    duration advanced{0};
  };
  void read_next(session& copy, const raft::member& to);
  void finish(const session& done);
  /// Notes the follower's progress. False: the log need not be kept for it any longer.
  [[nodiscard]] bool advance(catch_up& one);
  [[nodiscard]] std::optional<raft::follower_progress> follower(node_id node) const;
  /// Whether a follower has made no progress for too long, the last time being `since`.
  [[nodiscard]] bool is_stalled(node_id node, duration since) const;
  [[nodiscard]] std::vector<session>::iterator find(raft::session_id id);
  void close(raft::session_id id);
  void send(const raft::member& to, pull_chunk chunk);
  void send_lost(const raft::member& to, const pull_request& asked);
  [[nodiscard]] result<void> offer(session& s, const store::lookup& found);

  replica_context& in_;
  std::vector<session> sessions_;
  std::vector<catch_up> catch_ups_;
  std::uint64_t last_ = 0;
};

} // namespace burrow
