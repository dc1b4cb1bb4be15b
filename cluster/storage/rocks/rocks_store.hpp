// The storage contract on RocksDB: four column families in one database with one WAL, and the SYNCED mark beside it
// that tells synced writes which the disk lost from a torn tail (cluster/README.md rule 6). RocksDB's types stay
// behind it. Who writes, when to sync and what to do about an error is decided elsewhere (the log writer).
#pragma once

#include "cluster/storage/store.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

namespace rocksdb {
class FileSystem;
}

namespace burrow {

struct rocks_options {
  std::string directory{}; ///< made if need be; holds SYNCED and the database in `rocks/`
  /// Opens what can be read, even past a gap, and gives the mark its new place. State must be checked afterwards.
  bool accept_loss = false;
  bool read_only = false; ///< changes nothing in the directory, and nothing may be written; there must be a store
  std::size_t block_cache_bytes = std::size_t{64} << 20;
  std::size_t write_buffer_bytes = std::size_t{128} << 20; ///< all families together
  std::size_t wal_bytes_max = std::size_t{64} << 20;       ///< bounds what a restart replays
  /// Hears first of whatever of the store cannot be written: no_space, sync_failed, io_failed. Ends the process, or
  /// RocksDB may abort it; from any thread.
  std::function<void(const error&)> write_failed{};
  std::shared_ptr<rocksdb::FileSystem> file_system{};      ///< tests only; empty = the real one
  int background_jobs = 2;                                 ///< half of them flush, half compact
  /// Bodies of this size or more are stored in blob files. Tables compress many bodies together, and blob files each by
  /// itself, which gains almost nothing below this size. A higher limit saves more space, but a backlog that does not
  /// compress writes half as much again in tables.
  std::size_t blob_bytes_min = 1024;
};

/// For metrics. Cheap enough for once a second, not for once a message.
struct store_stats {
  std::uint64_t memtable_bytes = 0;
  std::uint64_t block_cache_bytes = 0;
  std::uint64_t table_reader_bytes = 0; ///< indexes and filters
  std::uint64_t wal_bytes = 0;
  std::uint64_t table_bytes = 0;        ///< all SST and blob files
  std::uint64_t blob_bytes = 0;         ///< the blob files among them
  std::uint64_t blob_garbage_bytes = 0; ///< in blob files, known to belong to erased bodies
  std::uint64_t table_count = 0;
  std::uint64_t pending_compaction_bytes = 0;
  std::uint64_t stalls = 0; ///< times that writes were slowed down or stopped since the start
  bool stalled = false;     ///< and are so now
};

/// Strictly between these two keys there is a block that cannot be read; an empty `before` is the end of the family.
struct unreadable_range {
  family where = family::queue;
  std::string after, before;
  /// The first and the last shard that may have had a key there.
  [[nodiscard]] std::pair<shard_id, shard_id> shards() const;
};

/// A table with a block, or a blob file with a body, that a compaction could not read.
struct damaged_table {
  std::string why; ///< names the file and the place in it
  std::vector<unreadable_range> ranges;
};

class rocks_store final : public store {
public:
  /// Opens or creates. Errors, each of which leaves the store as it was: lost_writes when synced data is known to be
  /// gone or damaged (the text says how much); corrupt when nobody knows whether any is; config_invalid when a later
  /// version wrote it; io_failed when it cannot be used now, or another process has it open; sync_failed when what is
  /// found there cannot be synced. With accept_loss the first two are no errors.
  [[nodiscard]] static result<std::unique_ptr<rocks_store>> open(const rocks_options& options);
  /// Closes if close() was not called, and cannot tell of an error.
  ~rocks_store() override;
  rocks_store(const rocks_store&) = delete;
  rocks_store& operator=(const rocks_store&) = delete;

  result<void> write(const write_batch& batch) override;
  result<void> sync() override;
  [[nodiscard]] result<lookup> get(family f, std::string_view key, read_tier tier) const override;
  [[nodiscard]] std::vector<result<lookup>> get_all(family f, const std::vector<std::string_view>& keys) const override;
  [[nodiscard]] result<scan_page> scan(family f, const scan_request& request, read_tier tier) const override;
  [[nodiscard]] result<std::shared_ptr<const pinned_state>> pin() const override;
  [[nodiscard]] std::uint64_t sequence() const override;
  [[nodiscard]] disk_space space() const override;

  /// The writer calls this after a sync, as often as it likes: at most once in mark_period_ms of `now_ms` (any steady
  /// clock) the number of the last sync goes into SYNCED, with a sync of its own. Errors io_failed, sync_failed:
  /// end the process.
  result<void> mark_synced(std::int64_t now_ms);
  static constexpr std::int64_t mark_period_ms = 1000;

  /// False if the directory was deleted, moved or replaced, so that a restart would not find what is written now.
  [[nodiscard]] bool is_in_place() const;
  /// If another program has deleted a WAL file that is in use, writes its contents from memory to tables, and returns
  /// true. Only for the writer. Error: io_failed.
  [[nodiscard]] result<bool> save_deleted_wals();

  /// Syncs, marks, closes. Nothing may be called afterwards, and no read may be under way.
  result<void> close();

  /// Writes the memtables of all families to disk and frees them. For a node that has been idle; takes a while and
  /// belongs to no thread that anybody waits for. Safe beside the writer.
  result<void> flush_idle();
  /// Has the ranges compacted that many tombstones slow down. As flush_idle.
  result<void> compact(family f, const std::string& from, const std::string& to);
  /// Frees the disk space of erased bodies, if that is worth the writes. Call it every few seconds, from one thread. As
  /// flush_idle; setting `cancelled` makes it return early. Errors: corrupt, io_failed; neither affects writes.
  result<void> reclaim_space(std::atomic<bool>& cancelled);

  /// Puts a copy of the store and a mark for it into the directory `to`, which is there and empty: all families at one
  /// moment, with everything written before the call. Tables and blob files are hard links where the file system has
  /// them. Writes go on meanwhile. Safe beside the writer. Error: io_failed.
  [[nodiscard]] result<void> checkpoint(const std::string& to) const;

  /// What a flipped bit had made unreadable, and the opening has put right (rocks_mend.hpp): for the log.
  [[nodiscard]] const std::vector<std::string>& mended() const;

  /// A compaction that meets a block which it cannot read harms no write, but would be tried for ever. So `told` is
  /// called then, by a thread of RocksDB's, and at once if it has happened already; an empty one ends that.
  void on_damage(std::function<void()> told);
  /// To be called then, and a few times a minute from then on: the family is not compacted any more until the next
  /// start, only its youngest tables are merged, so that they stay few. Returns what is new. As flush_idle.
  [[nodiscard]] result<std::vector<damaged_table>> contain_damage();

  /// Flushes or compactions are behind: refuse inserts, or the writer will soon wait in write(). Cheap.
  [[nodiscard]] bool stalled() const;
  /// Syncs of files and directories that any thread has completed. Counted only with `write_failed`. Never blocks.
  [[nodiscard]] std::uint64_t file_syncs() const;
  [[nodiscard]] store_stats stats() const;
  /// The size of the tables, without blob files. Unlike stats(), it does not list the directory.
  [[nodiscard]] std::uint64_t sst_bytes() const;
  /// What a shard takes of the disk and of the memtables, log included; about, and without reading blocks.
  [[nodiscard]] std::uint64_t bytes_of(shard_id shard) const;

  struct implementation;
  /// RocksDB itself, for the tests of rocks_* (rocks_internal.hpp).
  [[nodiscard]] implementation& internals() { return *self_; }

private:
  explicit rocks_store(std::unique_ptr<implementation> self);
  std::unique_ptr<implementation> self_;
};

} // namespace burrow
