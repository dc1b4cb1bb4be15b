// Damage and repair of blob files. RocksDB's errors do not say which blob failed, and its repair ignores these files.
#pragma once

#include "cluster/storage/rocks/rocks_store.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace burrow {

/// Returns, for each shard that has one, the first live key whose blob cannot be read. Looks only at blob files up to
/// number `last_file`.
[[nodiscard]] std::vector<std::string> find_unreadable_blobs(const rocks_store::implementation& store,
                                                             std::uint64_t last_file);

/// Corrects one flipped bit in the header or footer of each blob file, since RocksDB would refuse all of its blobs.
/// Returns one line per correction. Error: io_failed.
[[nodiscard]] result<std::vector<std::string>> mend_blob_files(const rocks_store::implementation& store);

/// Moves the blob files of a closed store out of the database. After RepairDB the manifest lists none of them, and the
/// next open would delete them. Error: io_failed.
[[nodiscard]] result<void> set_blob_files_aside(const rocks_options& options);
/// True from set_blob_files_aside() until remove_set_aside_blob_files(), also after a crash between them.
[[nodiscard]] bool has_set_aside_blob_files(const rocks_options& options);
/// Writes each body that a table references in those files to the database again, or erases it if it cannot be read.
/// Error: io_failed.
[[nodiscard]] result<void> restore_set_aside_blobs(const rocks_store::implementation& store);
/// Call this once the restored bodies are flushed. Error: io_failed.
[[nodiscard]] result<void> remove_set_aside_blob_files(const rocks_options& options);

} // namespace burrow
