// What the rocks_*.cpp files share, and tests that look at RocksDB itself. Nobody else includes it: the public face is
// rocks_store.hpp.
#pragma once

#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/blobs/blob_reclaimer.hpp"
#include "cluster/storage/rocks/blobs/blob_usage.hpp"
#include "cluster/storage/rocks/rocks_erased.hpp"
#include "cluster/storage/rocks/rocks_marker.hpp"
#include "cluster/storage/rocks/recovery/rocks_replay.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"

#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/listener.h>
#include <rocksdb/write_batch.h>
#include <rocksdb/write_buffer_manager.h>
#include <set>
#include <vector>

namespace burrow {

/// Hears RocksDB slow writes down. Called from its threads.
class stall_listener final : public rocksdb::EventListener {
 public:
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) override;
  [[nodiscard]] bool stalled() const { return families_stalled_.load(std::memory_order_relaxed) > 0; }
  [[nodiscard]] std::uint64_t stalls() const { return stalls_.load(std::memory_order_relaxed); }

 private:
  std::atomic<int> families_stalled_{0};
  std::atomic<std::uint64_t> stalls_{0};
};

/// Hears of blocks that a compaction cannot read. No write depends on them, so it keeps RocksDB from stopping. Any
/// other error in the background makes the next write fail, and that ends the process.
class damage_listener final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  void tell(std::function<void()> told);
  /// The tables with such a block that were met since the last call: their numbers, and what was wrong.
  [[nodiscard]] std::map<std::uint64_t, std::string> take();

  /// The error for a damaged blob names no file. It is tolerated only while a compaction is known to read blobs.
  void expect_blob_errors(bool expected) { expects_blob_errors_ = expected; }
  void add_blob_damage(damaged_table found);
  [[nodiscard]] std::vector<damaged_table> take_blob_damage();

 private:
  std::atomic<bool> expects_blob_errors_{false};
  std::mutex mutex_;
  std::vector<damaged_table> blob_damage_;
  std::map<std::uint64_t, std::string> met_;
  std::function<void()> told_;
};

/// Keys of family queue that are at least so long have a hint (rocks_memtable.hpp). A range must begin with a shorter
/// one.
inline constexpr std::size_t hinted_prefix_bytes = keys::prefix_bytes + 1;

/// How strict an opening is: normal, or for what is left of a damaged store.
enum class recovery : std::uint8_t { to_a_point, past_gaps };

[[nodiscard]] rocksdb::DBOptions rocks_db_options(const rocks_options& options, recovery mode);
/// RocksDB's own `default` family, which holds nothing, then ours in the order of `family`.
[[nodiscard]] std::vector<rocksdb::ColumnFamilyDescriptor>
rocks_families(const rocks_options& options, const std::shared_ptr<rocksdb::Cache>& cache, recovery mode);
[[nodiscard]] std::string rocks_directory(const rocks_options& options);
[[nodiscard]] error rocks_error(errc code, const char* what, const rocksdb::Status& status);
/// The disk gave back something else than it was given, or nothing.
[[nodiscard]] bool rocks_unreadable(const rocksdb::Status& status);
/// The number of the table that an error names: "... in /data/rocks/000012.sst offset 5 size 7".
[[nodiscard]] std::optional<std::uint64_t> table_named_in(const std::string& text);

/// How an iterator has to read that must not miss a block which cannot be read. It shows what range deletions erased.
[[nodiscard]] rocksdb::ReadOptions rocks_whole_read();
/// Where in this table, a file of the family, something cannot be read. Reads all of it.
[[nodiscard]] std::vector<unreadable_range> find_unreadable(const std::string& table, family where);

struct rocks_store::implementation {
  rocks_options options;
  std::atomic<std::uint64_t> file_syncs{0};
  std::unique_ptr<rocksdb::Env> env;
  std::shared_ptr<rocksdb::Cache> cache;
  std::shared_ptr<rocksdb::WriteBufferManager> memtables;
  std::shared_ptr<stall_listener> listener = std::make_shared<stall_listener>();
  std::shared_ptr<damage_listener> damage = std::make_shared<damage_listener>();
  std::unique_ptr<rocksdb::DB> db;
  std::array<rocksdb::ColumnFamilyHandle*, family_count> families{};
  rocksdb::ColumnFamilyHandle* unused_family = nullptr;
  std::optional<synced_marker> marker;
  std::array<erased_ranges, family_count> erased; ///< where an iterator may show pairs that are not there any more
  std::array<last_erasures, family_count> erased_at;
  erased_in_wal replayed;
  std::optional<gapless_replay> gapless;
  blob_usage blobs;
  blob_reclaimer reclaimer{*this};

  std::vector<std::string> mended;

  // Of whoever calls contain_damage().
  std::set<family> uncompacted;                ///< have a table in broken_tables
  std::set<std::uint64_t> broken_tables;       ///< by number
  std::atomic<bool> bodies_uncompacted{false}; ///< tells the reclaimer that `uncompacted` has family body
  std::atomic<bool> state_uncompacted{false};  ///< likewise for family queue

  // The writer's own.
  rocksdb::WriteBatch batch;
  std::uint64_t synced = 0; ///< sequence number of the last sync
  std::optional<std::int64_t> marked_at_ms;
  std::set<std::uint64_t> wals_seen; ///< the numbers of the WAL files at the last check
  std::uint64_t directory_inode = 0;
  bool failed = false; ///< a write or sync failed: nothing may be promised any more

  ~implementation();
  [[nodiscard]] rocksdb::ColumnFamilyHandle* handle(family f) const { return families[static_cast<std::size_t>(f)]; }
  [[nodiscard]] const erased_ranges& erased_in(family f) const { return erased[static_cast<std::size_t>(f)]; }
  /// Whether a pair that an iterator has met is there, or a range deletion erased it. Errors as store::get. `like`
  /// the iterator's options, with its snapshot.
  [[nodiscard]] result<bool> holds(const rocksdb::ReadOptions& like, family f, const rocksdb::Slice& key) const;
  /// Whether all that `table` holds of the scanned range was erased later, as a reader with these options sees it.
  /// Blocks while it flushes the family.
  [[nodiscard]] bool is_superseded(std::uint64_t table, family f, const scan_request& request,
                                   const rocksdb::ReadOptions& reader) const;
  /// Opens the database alone. Errors: those of open_refusal(); sync_failed.
  [[nodiscard]] result<void> open_database(recovery mode, bool create);
  void close_database();
  /// Records the directory and its WAL files, to notice their deletion.
  void note_files();
  /// Checks, then opens: the two ways to start.
  [[nodiscard]] result<void> open_strict();
  [[nodiscard]] result<void> open_what_is_left();
  /// Writes down what can be read in a form that a strict start accepts, and makes that start.
  [[nodiscard]] result<void> settle(bool repair);
  /// Keeps the number of young tables bounded while nothing can sink below them.
  void merge_young_tables(family f);
};

} // namespace burrow
