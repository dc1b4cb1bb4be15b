// Has the WAL written over zeros that are on disk already. A sync of a file that has grown writes its inode, too, and
// takes almost twice as long. RocksDB takes zeros for space that was never written, so the format is the same.
#pragma once

#include <memory>
#include <rocksdb/file_system.h>
#include <string>

namespace burrow {

/// A file system like `disk` that keeps zeros ahead of the youngest WAL of the database in `directory`.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> prepare_wals(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                                                std::string directory);

} // namespace burrow
