// What a start does with the WAL files that it finds, before anything is built on them. They count as synced from then
// on, and neither their tail nor what a failed sync left behind has to be on the disk.
#pragma once

#include "cluster/base/result.hpp"

#include <rocksdb/file_system.h>
#include <string>

namespace burrow {

/// Syncs the WAL files of a database and its directory, and has their next reader read the disk. Errors: sync_failed
/// (also: the disk holds something else than the page cache, which cannot be dropped), io_failed.
[[nodiscard]] result<void> settle_found_wals(rocksdb::FileSystem& disk, const std::string& directory);

/// Whether a synced file is on its disk as the page cache shows it. Where no page is cached nothing is read. A file
/// system that does not allow direct reads is believed. Errors: sync_failed if not, io_failed.
[[nodiscard]] result<void> compare_with_disk(const std::string& path);

} // namespace burrow
