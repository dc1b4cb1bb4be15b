// Frees the disk space of erased bodies. Deletions are small, and tables hold only references to large bodies, so
// RocksDB sees no reason to compact after a backlog is drained. It also keeps a blob file for its last live blob.
// The results of jobs are large values in the state, and need the same help.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/storage/rocks/blobs/reclaim_plan.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace burrow {

class blob_reclaimer {
 public:
  explicit blob_reclaimer(rocks_store::implementation& store);

  /// The writer calls this after the batch has been written.
  void note_erasures(const write_batch& batch);
  /// See rocks_store::reclaim_space().
  [[nodiscard]] result<void> run(std::uint64_t free_bytes, std::atomic<bool>& cancelled);

 private:
  /// By key prefix: that of a generation, or that of a shard, which stands for all its keys regardless of the indexes.
  using erasures = std::map<std::string, std::vector<erased_interval>>;

  [[nodiscard]] result<void> compact_deletions(std::atomic<bool>& cancelled);
  [[nodiscard]] result<void> compact_state(std::atomic<bool>& cancelled);
  [[nodiscard]] result<void> empty_old_files(std::uint64_t free_bytes, std::atomic<bool>& cancelled);
  [[nodiscard]] bool is_blocked_by_damage() const;
  void report_damage(std::uint64_t last_file, const std::string& why);

  rocks_store::implementation& store_;
  std::mutex mutex_;
  erasures erased_;                                       ///< not yet compacted here; guarded by mutex_
  std::map<std::string, std::uint64_t> erased_state_;     ///< likewise: bytes of family queue, by key prefix
  std::map<std::uint64_t, std::uint64_t> garbage_before_; ///< by blob file, at the previous run
  std::vector<std::string> damaged_keys_;                 ///< whose blobs could not be copied
};

} // namespace burrow
