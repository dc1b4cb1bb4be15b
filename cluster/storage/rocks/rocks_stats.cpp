// What a node asks of its store now and then: figures, and giving memory back.
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"

#include <filesystem>
#include <rocksdb/cache.h>
#if __has_include(<rocksdb/advanced_cache.h>) // defines Cache from RocksDB 8 on
#include <rocksdb/advanced_cache.h>
#endif

namespace burrow {

void stall_listener::OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) {
  const bool was = info.condition.prev != rocksdb::WriteStallCondition::kNormal;
  const bool is = info.condition.cur != rocksdb::WriteStallCondition::kNormal;
  if (is && !was) stalls_.fetch_add(1, std::memory_order_relaxed);
  families_stalled_.fetch_add(static_cast<int>(is) - static_cast<int>(was), std::memory_order_relaxed);
}

std::uint64_t rocks_store::file_syncs() const { return self_->file_syncs; }

bool rocks_store::stalled() const {
  // While a flush is slow, RocksDB may let the next memtable grow far beyond the write buffer without reporting it.
  const auto used = self_->memtables->memory_usage();
  const bool is_flushing = used > self_->memtables->mutable_memtable_memory_usage();
  return self_->listener->stalled() || (is_flushing && used > 3 * self_->options.write_buffer_bytes);
}

result<void> rocks_store::flush_idle() {
  const std::vector<rocksdb::ColumnFamilyHandle*> all(self_->families.begin(), self_->families.end());
  const auto status = self_->db->Flush(rocksdb::FlushOptions(), all);
  if (!status.ok()) return rocks_error(errc::io_failed, "flush", status);
  return {};
}

result<void> rocks_store::compact(family f, const std::string& from, const std::string& to) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  const rocksdb::Slice begin = from, end = to;
  const auto status = self_->db->CompactRange(options, self_->handle(f), &begin, to.empty() ? nullptr : &end);
  if (!status.ok()) return rocks_error(errc::io_failed, "compact", status);
  return {};
}

std::uint64_t rocks_store::bytes_of(shard_id shard) const {
  const auto from = keys::raft_state(shard), to = keys::after_prefix(from); // every key of a shard begins with it
  const rocksdb::Range range(from, to);
  rocksdb::SizeApproximationOptions options;
  options.include_memtables = true;
  options.files_size_error_margin = 0.1;
  std::uint64_t out = self_->blobs.of(*self_->db, self_->handle(family::body), shard);
  for (auto* const one : self_->families) {
    std::uint64_t size = 0;
    if (self_->db->GetApproximateSizes(options, one, &range, 1, &size).ok()) out += size;
  }
  return out;
}

std::uint64_t rocks_store::sst_bytes() const {
  std::uint64_t bytes = 0;
  return self_->db->GetAggregatedIntProperty(rocksdb::DB::Properties::kTotalSstFilesSize, &bytes) ? bytes : 0;
}

store_stats rocks_store::stats() const {
  const auto sum = [&](const std::string& property) {
    std::uint64_t value = 0;
    static_cast<void>(self_->db->GetAggregatedIntProperty(property, &value)); // 0 if unknown
    return value;
  };
  store_stats out;
  out.memtable_bytes = sum(rocksdb::DB::Properties::kSizeAllMemTables);
  out.table_reader_bytes = sum(rocksdb::DB::Properties::kEstimateTableReadersMem);
  out.blob_bytes = sum(rocksdb::DB::Properties::kTotalBlobFileSize);
  out.blob_garbage_bytes = sum(rocksdb::DB::Properties::kLiveBlobFileGarbageSize);
  out.table_bytes = sst_bytes() + out.blob_bytes;
  out.pending_compaction_bytes = sum(rocksdb::DB::Properties::kEstimatePendingCompactionBytes);
  out.block_cache_bytes = self_->cache->GetUsage();
  out.stalls = self_->listener->stalls();
  out.stalled = stalled();
  std::error_code failed;
  std::filesystem::directory_iterator at(rocks_directory(self_->options), failed);
  for (const std::filesystem::directory_iterator end; !failed && at != end; at.increment(failed)) {
    std::error_code gone; // files come and go while we look
    if (at->path().extension() == ".log")
      if (const auto size = at->file_size(gone); !gone) out.wal_bytes += size;
    if (at->path().extension() == ".sst") ++out.table_count;
  }
  return out;
}

} // namespace burrow
