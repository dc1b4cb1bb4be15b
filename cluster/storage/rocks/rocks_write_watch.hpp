// Hears of a failed write before RocksDB does. Debian's RocksDB (7.8) is built with assertions, and one of them aborts
// the process when anything touches a file again that could not be written, as a full disk has it.
#pragma once

#include "cluster/base/result.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <rocksdb/file_system.h>
#include <string>

namespace burrow {

/// A file system like `disk` that tells `failed` of whatever cannot be written or synced below `directory`: no_space,
/// sync_failed or io_failed. From any thread; RocksDB goes on with the error if `failed` returns. It counts
/// completed syncs in `syncs`, which must outlive its files.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> watch_writes(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                                                std::string directory,
                                                                std::function<void(const error&)> failed,
                                                                std::atomic<std::uint64_t>& syncs);

} // namespace burrow
