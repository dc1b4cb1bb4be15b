#include "node/base/resources/disk_reserve.hpp"

#include "cluster/storage/rocks/compaction_size.hpp"
#include "node/base/resource_usage.hpp"

#include <algorithm>
#include <filesystem>

namespace burrow {

std::uint64_t read_volume_bytes(const std::string& data) {
  for (std::filesystem::path path = data; path.has_relative_path(); path = path.parent_path())
    if (const auto size = read_disk_usage(path).size; size > 0) return size;
  return read_disk_usage(data.starts_with('/') ? "/" : ".").size;
}

std::uint64_t read_table_bytes(const std::string& data) {
  std::uint64_t total = 0;
  std::error_code cause;
  for (std::filesystem::directory_iterator file(data + "/rocks", cause), end; !cause && file != end;
       file.increment(cause)) {
    if (file->path().extension() != ".sst") continue;
    std::error_code deleted;
    if (const auto size = file->file_size(deleted); !deleted) total += size;
  }
  return total;
}

std::uint64_t working_space_of(const settings& with) { return with.wal + 2 * compaction_bytes_max(with.wal); }

std::uint64_t disk_reserve_of(const settings& with, std::uint64_t volume_bytes, std::uint64_t table_bytes) {
  if (!with.disk_low_grows) return std::max(with.disk_low, volume_bytes / 100 * with.disk_low_per_cent);
  // RocksDB does not limit a compaction of level 0. It takes up to 20 flushes and the whole next level, which in a
  // small store is nearly every table. Half of the fixed part is meant for compactions already.
  const auto rewritten = std::min<std::uint64_t>({table_bytes, 32 * with.wal, 2 * limits::gib});
  return std::max(with.disk_low + table_bytes / 20, with.disk_low / 2 + rewritten);
}

} // namespace burrow
