// How many bytes of blob files belong to each shard. RocksDB's size estimates cover only tables, so each table records
// the bytes that it references in the property `burrow.blob_bytes`.
#pragma once

#include "cluster/base/ids.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <rocksdb/db.h>
#include <rocksdb/table_properties.h>
#include <string_view>

namespace burrow {

/// The shard of a key, at most limits::shards_max.
[[nodiscard]] shard_id shard_of_key(std::string_view key);

[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> note_blob_bytes();

/// Sums the property over a family's tables, once per change of those tables. Any thread.
class blob_usage {
 public:
  /// Includes erased bodies until a compaction has dropped their references.
  [[nodiscard]] std::uint64_t of(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, shard_id shard);
  /// Whether some table references blobs without the property. Release 0.1.0 writes such tables when it compacts.
  [[nodiscard]] bool is_incomplete(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);

 private:
  void refresh(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);

  std::mutex mutex_;
  std::optional<std::uint64_t> version_; ///< of the family, when the sums were computed
  std::map<shard_id, std::uint64_t> bytes_;
  bool incomplete_ = false;
};

} // namespace burrow
