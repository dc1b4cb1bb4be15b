// The log in the store: entries with their bodies, the replica's record, and from where on it is kept.
#pragma once

#include "cluster/replica/context.hpp"
#include "cluster/replica/log/log_sizes.hpp"
#include "cluster/replica/log/writes.hpp"

namespace burrow {

class stored_log {
 public:
  stored_log(replica_context& with, log_writes& writes, std::size_t bytes);

  /// What the core wants on disk.
  void put(const raft::persist_request& p);
  /// Drops the log and the state of the old generation for one that has come with a snapshot.
  void switch_to(generation into, const raft::snapshot_meta& meta, const codec::applied_record& applied,
                 std::uint64_t life);
  void switched() { sizes_.clear(); }

  /// From which entry on the log is to be kept; 0: nothing is to be cut. `pinned`: the lowest state that followers take
  /// over; the entries after it are kept whatever their size, unless the disk is low.
  [[nodiscard]] log_index cut_from(bool idle, std::optional<log_index> pinned, bool disk_low) const;
  [[nodiscard]] log_index first() const { return first_; }

 private:
  void truncate(log_index from);
  void put_entry(const raft::entry& e);
  [[nodiscard]] bool raise_life(std::uint64_t life);
  void note_configs(const raft::persist_request& p);
  void put_record();

  replica_context& in_;
  log_writes& writes_;
  log_index first_; ///< still in the store
  log_sizes sizes_; ///< of the entries in the store
};

} // namespace burrow
