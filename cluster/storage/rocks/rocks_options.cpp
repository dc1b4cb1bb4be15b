// The settings of RocksDB and why each is not its default (cluster/storage/README.md).
#include "cluster/storage/rocks/compaction_size.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "cluster/storage/rocks/rocks_memtable.hpp"

#include <algorithm>
#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>

namespace burrow {

namespace {

constexpr std::size_t kib = 1024, mib = 1024 * kib;
constexpr double filter_bits_per_key = 10; // about 1 % false

rocksdb::BlockBasedTableOptions table_options(const std::shared_ptr<rocksdb::Cache>& cache, std::size_t block_bytes) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.block_size = block_bytes;
  // The format is pinned, so that a data directory can move between RocksDB 7.8 and later releases in both directions.
  // From 8.6 on there is a format 6, which 7.8 cannot read; rocks_mend.cpp also depends on these two.
  table.checksum = rocksdb::kXXH3;
  table.format_version = 5;
  // Filters and indexes are held by the table readers, not by the cache: a look-up in the memory tier must be able to
  // say "absent", and must not depend on what else was read.
  // About 1 % of the look-ups of an absent key pass the filter, and may still return not_here.
  table.cache_index_and_filter_blocks = false;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(filter_bits_per_key));
  table.whole_key_filtering = true;
  return table;
}

rocksdb::ColumnFamilyOptions family_options(const rocks_options& options,
                                            const rocksdb::BlockBasedTableOptions& table) {
  rocksdb::ColumnFamilyOptions family;
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  family.memtable_factory = bytewise_skip_list();
  // A memtable is never full by itself: the bound of the WAL, and that of all memtables, have it flushed. One that
  // filled up in a replay would be flushed there and then, and the start would wait for it and for all the others.
  // RocksDB starts no second flush for the WAL while one is running, so a replay can cover twice the WAL's limit.
  family.write_buffer_size = 4 * options.wal_bytes_max;
  family.max_write_buffer_number = 4;
  // The node refuses inserts as soon as RocksDB slows writes down. Takes and acknowledgements must go on, and a stop
  // would block them, so only memtables that cannot be flushed stop writes.
  family.level0_stop_writes_trigger = 1000;
  family.hard_pending_compaction_bytes_limit = 0;
  // Memtables are allotted in blocks, the first on the first write: small ones, so that an idle node stays small.
  family.arena_block_size = 256 * kib;
  // With all files open, their number is what a start waits for. Who wants a small WAL has a small store.
  family.target_file_size_base = std::min(64 * mib, options.wal_bytes_max);
  family.max_bytes_for_level_base = 4 * family.target_file_size_base;
  family.level_compaction_dynamic_level_bytes = true;
  family.max_compaction_bytes = compaction_bytes_max(options.wal_bytes_max); // the disk reserve is sized for two
  // Young levels are rewritten soon or deleted before: packing them is wasted on a queue.
  family.compression_per_level = {rocksdb::kNoCompression, rocksdb::kNoCompression, rocksdb::kLZ4Compression,
                                  rocksdb::kLZ4Compression, rocksdb::kLZ4Compression, rocksdb::kLZ4Compression,
                                  rocksdb::kLZ4Compression};
  family.paranoid_file_checks = false; // would read every new file back
  family.table_properties_collector_factories.push_back(note_erased_ranges());
  return family;
}

/// For the families that hold a backlog. Every flush spans all of it, because it has keys of other queues on both
/// sides, so each compaction of level 0 rewrites the whole next level. That level must therefore be small, and tables
/// must sink from there without being rewritten. These options work only together.
void use_small_levels(rocksdb::ColumnFamilyOptions& family, std::uint64_t first_level_bytes,
                      rocksdb::CompressionType compression) {
  family.max_bytes_for_level_base = std::min(family.max_bytes_for_level_base, first_level_bytes);
  family.target_file_size_base = std::min(family.target_file_size_base, backlog_table_bytes);
  // This also ends a table where it would span the backlog in the level below.
  family.max_compaction_bytes = 4 * backlog_table_bytes;
  // RocksDB moves a table only to a level with the same compression.
  family.compression_per_level.clear();
  family.compression = compression;
}

} // namespace

std::string rocks_directory(const rocks_options& options) { return options.directory + "/rocks"; }

rocksdb::DBOptions rocks_db_options(const rocks_options& options, recovery mode) {
  rocksdb::DBOptions db;
  const bool strict = mode == recovery::to_a_point;
  // A flipped byte ends the replay instead of being skipped; what lies behind is then missed by SYNCED.
  db.wal_recovery_mode = strict ? rocksdb::WALRecoveryMode::kPointInTimeRecovery
                                : rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
  db.track_and_verify_wals_in_manifest = strict;
  db.paranoid_checks = strict;
  // Recycled WALs would make the zeros of rocks_prepared_wal.hpp unnecessary, but they have a different format.
  db.recycle_log_file_num = 0;
  db.avoid_flush_during_recovery = true; // a start writes nothing
  db.max_total_wal_size = options.wal_bytes_max;
  db.db_write_buffer_size = options.write_buffer_bytes;
  db.max_open_files = -1;
  // Workers read a backlog in the order in which it was written. The default turns off the kernel's read-ahead, so a
  // backlog that has left the page cache would cost one disk read per 4 KiB.
  db.advise_random_on_open = false;
  db.skip_stats_update_on_db_open = true;
  db.create_missing_column_families = true;
  db.max_background_flushes = db.max_background_compactions = std::max(1, options.background_jobs / 2);
  // A sync of the WAL waits for the table data that is ahead of it on the disk, so tables go there in small pieces. A
  // rate limiter shortens that wait too, but needs the speed of the disk as a setting.
  db.bytes_per_sync = db.writable_file_max_buffer_size = 256 * kib;
  db.strict_bytes_per_sync = true;            // or else a flush fills the queue of a slow disk, ahead of those syncs
  db.allow_concurrent_memtable_write = false; // there is one writer
  db.enable_write_thread_adaptive_yield = false;
  // An error in the background makes the next write fail, and that ends the process; no second try.
  db.max_bgerror_resume_count = 0;
  // No periodic threads' work on an idle node, and a small log of RocksDB's own.
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;
  db.info_log_level = rocksdb::InfoLogLevel::WARN_LEVEL;
  db.max_log_file_size = 1 * mib;
  db.keep_log_file_num = 2;
  return db;
}

std::vector<rocksdb::ColumnFamilyDescriptor> rocks_families(const rocks_options& options,
                                                          const std::shared_ptr<rocksdb::Cache>& cache,
                                                          recovery mode) {
  // Log: written once, read after a restart or for a slow follower, dropped by ranges.
  auto log = family_options(options, table_options(cache, 16 * kib));
  // Bodies: read once each and by readers only, then deleted. A look-up always finds, so the last level, which holds
  // nine tenths, needs no filter.
  auto body = family_options(options, table_options(cache, 16 * kib));
  use_small_levels(body, 8 * mib, rocksdb::kLZ4Compression);
  body.optimize_filters_for_hits = true;
  // Compactions do not rewrite blobs, which halves the bytes written for a backlog. RocksDB's collection by age stays
  // off, because it copies blobs that are about to be erased (blobs/blob_reclaimer.hpp frees the space). A repair
  // must not create blob files while tables still refer to those that it set aside.
  body.enable_blob_files = mode == recovery::to_a_point;
  body.min_blob_size = options.blob_bytes_min;
  body.blob_file_size = 64 * mib; // well above the size below which reclaim_plan.cpp merges files
  body.blob_compression_type = rocksdb::kLZ4Compression;
  body.table_properties_collector_factories.push_back(note_blob_bytes());
  auto state = family_options(options, table_options(cache, 4 * kib));
  state.write_buffer_size = 1 * mib;
  // Queue: what apply reads in the memory tier. Small blocks, a hash index for gets, and files full of tombstones are
  // compacted early, since takes walk over them.
  auto queue_table = table_options(cache, 8 * kib);
  queue_table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
  // What a flush writes is soon taken: from a cold block an entry is applied twice, and a reader fetches it in between.
  queue_table.prepopulate_block_cache = rocksdb::BlockBasedTableOptions::PrepopulateBlockCache::kFlushOnly;
  auto queue = family_options(options, queue_table);
  use_small_levels(queue, 16 * mib, rocksdb::kNoCompression);
  queue.memtable_whole_key_filtering = true;
  queue.memtable_prefix_bloom_size_ratio = 0.004; // 1 MiB
  queue.memtable_insert_with_hint_prefix_extractor = hints_by_queue();
  queue.table_properties_collector_factories.push_back(rocksdb::NewCompactOnDeletionCollectorFactory(4096, 2048));

  rocksdb::ColumnFamilyOptions none;
  none.write_buffer_size = 64 * kib;
  for (auto* family : {&log, &body, &state, &queue}) family->force_consistency_checks = mode == recovery::to_a_point;
  return {{rocksdb::kDefaultColumnFamilyName, none},
          {"raft_log", log},
          {"body", body},
          {"raft_state", state},
          {"queue", queue}};
}

} // namespace burrow
