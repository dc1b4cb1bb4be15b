// Ends a replay at a gap in the sequence numbers. RocksDB passes over zeros in a WAL, and goes on with the next file
// where one ends too soon. A power cut may leave both, and the store must be a prefix of what was written.
#pragma once

#include "cluster/storage/rocks_salvage.hpp"

#include <optional>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>

namespace burrow {

/// For one opening. What is replayed is passed on to `next`.
class gapless_replay final : public rocksdb::WalFilter {
 public:
  explicit gapless_replay(rocksdb::WalFilter& next)
      : next_(next) {}
  [[nodiscard]] const char* Name() const override { return "burrow.gapless_replay"; }

  WalProcessingOption LogRecordFound(unsigned long long log, const std::string& file, const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch* changed, bool* is_changed) override {
    const auto first = first_sequence(batch.Data());
    // As at a torn record: the replay goes on in the file that a later start began at this point.
    if (expected_ && first > *expected_) return WalProcessingOption::kCorruptedRecord;
    expected_ = first + batch.Count();
    return next_.LogRecordFound(log, file, batch, changed, is_changed);
  }

 private:
  rocksdb::WalFilter& next_;
  std::optional<std::uint64_t> expected_;
};

} // namespace burrow
