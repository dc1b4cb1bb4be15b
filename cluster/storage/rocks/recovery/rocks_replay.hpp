// Ends a replay at a gap in the sequence numbers. RocksDB passes over zeros in a WAL, and goes on with the next file
// where one ends too soon. A power cut may leave both, and the store must be a prefix of what was written.
#pragma once

#include "cluster/storage/rocks/recovery/rocks_salvage.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>
#include <string>
#include <utility>

namespace burrow {

/// For one opening. What is replayed is passed on to `next`.
class gapless_replay final : public rocksdb::WalFilter {
 public:
  gapless_replay(rocksdb::WalFilter& next, std::string database)
      : next_(next)
      , database_(std::move(database)) {}
  [[nodiscard]] const char* Name() const override { return "burrow.gapless_replay"; }

  /// RocksDB calls this before the first record, with the oldest WAL file that each family still needs.
  void ColumnFamilyLogNumberMap(const std::map<std::uint32_t, std::uint64_t>& needed,
                                const std::map<std::string, std::uint32_t>& /*names*/) override {
    if (needed.empty()) return;
    const auto [oldest, newest] = std::ranges::minmax_element(needed, {}, [](const auto& one) { return one.second; });
    zeroed_first_ = zeroed_first_wal(database_, oldest->second);
    flushed_past_zeros_ = zeroed_first_ && newest->second > *zeroed_first_;
  }

  WalProcessingOption LogRecordFound(unsigned long long log, const std::string& file, const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch* changed, bool* is_changed) override {
    const auto first = first_sequence(batch.Data());
    // No earlier record reveals a hole at the very beginning.
    if (zeroed_first_) return WalProcessingOption::kCorruptedRecord;
    // As at a torn record: the replay goes on in the file that a later start began at this point.
    if (expected_ && first > *expected_) return WalProcessingOption::kCorruptedRecord;
    expected_ = first + batch.Count();
    return next_.LogRecordFound(log, file, batch, changed, is_changed);
  }

  /// The last sequence number that was replayed; empty if there was no record.
  [[nodiscard]] std::optional<std::uint64_t> last() const {
    return expected_ ? std::optional(*expected_ - 1) : std::nullopt;
  }
  /// The oldest WAL file that is needed begins with zeros, so nothing was replayed.
  [[nodiscard]] bool begins_with_zeros() const { return zeroed_first_.has_value(); }
  /// A family was flushed from that file, which proves that it had been synced.
  [[nodiscard]] bool flushed_past_zeros() const { return flushed_past_zeros_; }

 private:
  rocksdb::WalFilter& next_;
  std::string database_;
  std::optional<std::uint64_t> zeroed_first_;
  bool flushed_past_zeros_ = false;
  std::optional<std::uint64_t> expected_;
};

} // namespace burrow
