#include "cluster/storage/rocks/blobs/blob_reclaimer.hpp"

#include "cluster/storage/rocks/compaction_size.hpp"
#include "cluster/storage/rocks/recovery/rocks_blob_repair.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"

#include <algorithm>
#include <rocksdb/metadata.h>

namespace burrow {
namespace {

using key_span = std::pair<std::string, std::string>;

/// The counters do not survive a restart, so each shard starts as if it had erased this much.
constexpr std::uint64_t assumed_at_start_bytes = 1 * limits::gib;
/// Stands for all that a shard has; the estimate is capped by that.
constexpr std::uint64_t whole_shard_bytes = std::uint64_t{1} << 44U;
constexpr std::uint64_t copied_per_run_bytes_max = 1 * limits::gib;
/// Releases up to 0.3.0 stored bodies below this size in tables.
constexpr std::uint64_t formerly_inline_bytes = 4096;
/// Release 0.4.0 stored bodies from this size in blob files.
constexpr std::uint64_t formerly_blob_bytes = 512;
/// The endings of one queue share a prefix of this length (queue/records/ending_records.hpp).
constexpr std::size_t state_range_prefix_bytes = keys::prefix_bytes + 9;

key_span span_of(const std::string& prefix, const erased_interval& interval) {
  if (prefix.size() < keys::prefix_bytes) return {prefix, keys::after_prefix(prefix)};
  key_span span{prefix, prefix};
  byte_writer(span.first).u64(interval.first);
  byte_writer(span.second).u64(interval.last);
  span.second = keys::after_prefix(span.second);
  return span;
}

std::uint64_t span_table_bytes(const rocks_store::implementation& store, family where, const key_span& span) {
  const rocksdb::Range range(span.first, span.second);
  std::uint64_t bytes = 0;
  return store.db->GetApproximateSizes(store.handle(where), &range, 1, &bytes).ok() ? bytes : 0;
}

/// Joins spans with less than a table between them, or their common tables would be rewritten for each.
rocksdb::Status compact_spans(const rocks_store::implementation& store, family where, std::vector<key_span> spans,
                              rocksdb::CompactRangeOptions options, std::atomic<bool>& cancelled) {
  constexpr std::uint64_t gap_bytes_max = backlog_table_bytes;
  options.exclusive_manual_compaction = false;
  options.allow_write_stall = true; // or it would wait for the flushes of a busy node to end
  options.canceled = &cancelled;
  std::ranges::sort(spans);
  for (auto next = spans.begin(); next != spans.end();) {
    auto joined = *next++;
    for (; next != spans.end(); ++next) {
      if (next->first > joined.second && span_table_bytes(store, where, {joined.second, next->first}) > gap_bytes_max)
        break;
      joined.second = std::max(joined.second, next->second);
    }
    const rocksdb::Slice from = joined.first, to = joined.second;
    if (auto status = store.db->CompactRange(options, store.handle(where), &from, &to); !status.ok()) return status;
  }
  return rocksdb::Status::OK();
}

result<void> outcome_of(const rocksdb::Status& status, const std::atomic<bool>& cancelled) {
  if (status.ok() || cancelled) return {};
  return rocks_error(rocks_unreadable(status) ? errc::corrupt : errc::io_failed, "cannot compact", status);
}

/// The key of the same length that precedes `key`, which is not all zeros.
std::string key_before(std::string key) {
  for (auto byte = key.rbegin(); byte != key.rend(); ++byte) {
    *byte = static_cast<char>(static_cast<unsigned char>(*byte) - 1U);
    if (*byte != '\xFF') break;
  }
  return key;
}

} // namespace

blob_reclaimer::blob_reclaimer(rocks_store::implementation& store)
    : store_(store) {
  for (std::uint16_t shard = 0; shard <= limits::shards_max; ++shard)
    erased_[keys::raft_state({shard})].push_back({.blob_bytes = assumed_at_start_bytes});
}

void blob_reclaimer::note_erasures(const write_batch& batch) {
  const std::uint64_t blob_bytes_min = store_.options.blob_bytes_min;
  const std::lock_guard lock(mutex_);
  auto current = erased_.end();
  for (const auto& op : batch.operations) {
    if (op.where == family::queue && op.erased_bytes > 0)
      erased_state_[op.key.substr(0, state_range_prefix_bytes)] += op.erased_bytes;
    if (op.where != family::body) continue;
    if (op.what == write_batch::kind::erase && op.erased_bytes > 0 && op.key.size() > keys::prefix_bytes) {
      if (current == erased_.end() || !op.key.starts_with(current->first))
        current = erased_.try_emplace(op.key.substr(0, keys::prefix_bytes)).first;
      const auto index = byte_reader(std::string_view{op.key}.substr(keys::prefix_bytes)).u64();
      erased_interval erased{index, index};
      if (op.erased_bytes >= std::min(blob_bytes_min, formerly_blob_bytes)) erased.blob_bytes = op.erased_bytes;
      if (op.erased_bytes < std::max(blob_bytes_min, formerly_inline_bytes)) erased.inline_bytes = op.erased_bytes;
      add_erased_interval(current->second, erased);
    } else if (op.what == write_batch::kind::erase_range && op.key.size() <= keys::prefix_bytes) {
      // A generation or a replica. Other ranges truncate the log, and cover few bodies.
      const auto shard = keys::raft_state(shard_of_key(op.key));
      erased_.erase(erased_.lower_bound(shard), erased_.lower_bound(keys::after_prefix(shard)));
      erased_[shard].push_back({.blob_bytes = whole_shard_bytes, .inline_bytes = whole_shard_bytes});
      current = erased_.end();
    }
  }
}

result<void> blob_reclaimer::run(std::uint64_t free_bytes, std::atomic<bool>& cancelled) {
  if (auto compacted = compact_state(cancelled); !compacted) return compacted;
  if (store_.bodies_uncompacted) return {};
  if (auto compacted = compact_deletions(cancelled); !compacted) return compacted;
  return empty_old_files(free_bytes, cancelled);
}

// A compaction that joins a deletion with its reference marks the blob as garbage, and RocksDB deletes a file that has
// only garbage. No blob is read or written.
result<void> blob_reclaimer::compact_deletions(std::atomic<bool>& cancelled) {
  auto& db = *store_.db;
  auto* const bodies = store_.handle(family::body);
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(bodies, &files);
  const auto unattributed = store_.blobs.is_incomplete(db, bodies) ? files.blob_file_size : 0;
  std::unique_lock lock(mutex_);
  const auto erased = std::exchange(erased_, {});
  lock.unlock();

  std::vector<std::pair<std::string, erased_interval>> candidates;
  std::vector<range_garbage> garbage;
  for (const auto& [prefix, intervals] : erased) {
    const auto blobs = files.blob_files.empty() ? 0 : store_.blobs.of(db, bodies, shard_of_key(prefix)) + unattributed;
    for (const auto& interval : intervals) {
      const auto in_blobs = std::min(interval.blob_bytes, blobs);
      const bool is_empty = in_blobs == 0 && interval.inline_bytes == 0;
      if (is_empty && prefix.size() < keys::prefix_bytes) continue; // nothing is left from before the start
      const auto tables = is_empty ? 0 : span_table_bytes(store_, family::body, span_of(prefix, interval));
      candidates.emplace_back(prefix, interval);
      garbage.push_back({in_blobs + std::min(interval.inline_bytes, tables), tables});
    }
  }
  const auto due = ranges_to_compact(garbage, files.size);
  std::vector<key_span> spans;
  lock.lock();
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    const auto& [prefix, interval] = candidates[i];
    if (std::ranges::binary_search(due, i))
      spans.push_back(span_of(prefix, interval));
    else
      add_erased_interval(erased_[prefix], interval);
  }
  lock.unlock();
  return outcome_of(compact_spans(store_, family::body, std::move(spans), {}, cancelled), cancelled);
}

result<void> blob_reclaimer::compact_state(std::atomic<bool>& cancelled) {
  std::unique_lock lock(mutex_);
  const auto erased = std::exchange(erased_state_, {});
  lock.unlock();
  if (erased.empty() || store_.state_uncompacted) return {};

  std::vector<key_span> candidates, spans;
  std::vector<range_garbage> garbage;
  for (const auto& [prefix, bytes] : erased) {
    const auto& span = candidates.emplace_back(prefix, keys::after_prefix(prefix));
    const auto tables = span_table_bytes(store_, family::queue, span);
    garbage.push_back({std::min(bytes, tables), tables});
  }
  rocksdb::ColumnFamilyMetaData files;
  store_.db->GetColumnFamilyMetaData(store_.handle(family::queue), &files);
  const auto due = ranges_to_compact(garbage, files.size);
  lock.lock();
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    if (std::ranges::binary_search(due, i))
      spans.push_back(candidates[i]);
    else if (garbage[i].erased_bytes > 0)
      erased_state_[candidates[i].first] += garbage[i].erased_bytes;
  }
  lock.unlock();
  return outcome_of(compact_spans(store_, family::queue, std::move(spans), {}, cancelled), cancelled);
}

result<void> blob_reclaimer::empty_old_files(std::uint64_t free_bytes, std::atomic<bool>& cancelled) {
  rocksdb::ColumnFamilyMetaData files;
  store_.db->GetColumnFamilyMetaData(store_.handle(family::body), &files);
  std::map<std::uint64_t, std::uint64_t> table_bytes; // by their oldest blob file
  for (const auto& level : files.levels)
    for (const auto& table : level.files) table_bytes[table.oldest_blob_file_number] += table.size;
  auto before = std::exchange(garbage_before_, {});
  std::vector<blob_file_garbage> candidates;
  for (const auto& file : files.blob_files) { // oldest first
    const auto number = file.blob_file_number, garbage = file.garbage_blob_bytes;
    garbage_before_[number] = garbage;
    candidates.push_back({file.total_blob_bytes - garbage, garbage, table_bytes[number], garbage != before[number]});
  }
  const auto count = blob_files_to_empty(candidates, std::min(free_bytes / 4, copied_per_run_bytes_max));
  if (count == 0 || is_blocked_by_damage()) return {};

  const auto last_file = files.blob_files[count - 1].blob_file_number;
  std::vector<key_span> spans;
  for (const auto& level : files.levels)
    for (const auto& table : level.files)
      if (table.oldest_blob_file_number != 0 && table.oldest_blob_file_number <= last_file)
        spans.emplace_back(table.smallestkey, table.largestkey);
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  // RocksDB multiplies this by the number of files and rounds down.
  options.blob_garbage_collection_age_cutoff =
      std::min(1.0, (static_cast<double>(count) + 0.25) / static_cast<double>(candidates.size()));
  store_.damage->expect_blob_errors(true);
  const auto status = compact_spans(store_, family::body, std::move(spans), options, cancelled);
  store_.damage->expect_blob_errors(false);
  if (rocks_unreadable(status) && !table_named_in(status.ToString())) report_damage(last_file, status.ToString());
  return outcome_of(status, cancelled);
}

/// A damaged blob fails every attempt, until its shard has been repaired or replaced.
bool blob_reclaimer::is_blocked_by_damage() const {
  return std::ranges::any_of(damaged_keys_,
                             [this](const auto& key) { return !store_.holds(rocks_whole_read(), family::body, key); });
}

void blob_reclaimer::report_damage(std::uint64_t last_file, const std::string& why) {
  damaged_keys_ = find_unreadable_blobs(store_, last_file);
  damaged_table found{why, {}};
  for (const auto& key : damaged_keys_) found.ranges.push_back({family::body, key_before(key), key + '\0'});
  if (!found.ranges.empty()) store_.damage->add_blob_damage(std::move(found));
}

result<void> rocks_store::reclaim_space(std::atomic<bool>& cancelled) {
  return self_->reclaimer.run(space().free, cancelled);
}

} // namespace burrow
