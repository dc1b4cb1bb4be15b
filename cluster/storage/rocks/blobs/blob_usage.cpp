#include "cluster/storage/rocks/blobs/blob_usage.hpp"

#include "cluster/base/bytes.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/storage/rocks/blobs/blob_format.hpp"

#include <algorithm>
#include <rocksdb/metadata.h>

namespace burrow {
namespace {

/// Its value is a list of shard:2 bytes:8.
constexpr const char* blob_bytes_property = "burrow.blob_bytes";

class blob_bytes_collector final : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value, rocksdb::EntryType type,
                             rocksdb::SequenceNumber, std::uint64_t) override {
    if (type != rocksdb::kEntryBlobIndex) return rocksdb::Status::OK();
    if (const auto reference = parse_blob_reference(value.ToStringView()))
      bytes_[shard_of_key(key.ToStringView())] += reference->size;
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    std::string encoded;
    byte_writer out(encoded);
    for (const auto& [shard, bytes] : bytes_) {
      out.u16(shard.value);
      out.u64(bytes);
    }
    if (!encoded.empty()) properties->insert({blob_bytes_property, encoded});
    return rocksdb::Status::OK();
  }
  [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }
  [[nodiscard]] const char* Name() const override { return blob_bytes_property; }

 private:
  std::map<shard_id, std::uint64_t> bytes_;
};

class blob_bytes_collector_factory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context) override {
    return new blob_bytes_collector;
  }
  [[nodiscard]] const char* Name() const override { return blob_bytes_property; }
};

} // namespace

shard_id shard_of_key(std::string_view key) { return {std::min(byte_reader(key).u16(), limits::shards_max)}; }

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> note_blob_bytes() {
  return std::make_shared<blob_bytes_collector_factory>();
}

std::uint64_t blob_usage::of(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, shard_id shard) {
  const std::lock_guard lock(mutex_);
  refresh(db, family);
  const auto found = bytes_.find(shard);
  return found == bytes_.end() ? 0 : found->second;
}

bool blob_usage::is_incomplete(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  const std::lock_guard lock(mutex_);
  refresh(db, family);
  return incomplete_;
}

void blob_usage::refresh(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  std::uint64_t version = 0;
  if (!db.GetIntProperty(family, rocksdb::DB::Properties::kCurrentSuperVersionNumber, &version)) return;
  rocksdb::TablePropertiesCollection tables;
  if (version == version_ || !db.GetPropertiesOfAllTables(family, &tables).ok()) return;
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(family, &files);
  version_ = version;
  bytes_.clear();
  incomplete_ = false;
  for (const auto& level : files.levels) {
    for (const auto& file : level.files) {
      const auto table = tables.find(file.db_path + file.name);
      if (file.oldest_blob_file_number == 0 || table == tables.end()) continue; // a newer table has a newer version
      const auto& properties = table->second->user_collected_properties;
      const auto listed = properties.find(blob_bytes_property);
      incomplete_ = incomplete_ || listed == properties.end();
      if (listed == properties.end()) continue;
      for (byte_reader in(listed->second); in.ok() && in.left() > 0;) {
        const shard_id shard{in.u16()};
        bytes_[shard] += in.u64();
      }
    }
  }
}

} // namespace burrow
