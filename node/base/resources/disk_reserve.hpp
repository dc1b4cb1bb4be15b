// The free space that a node keeps, so that it can drain its backlog after it has begun to refuse inserts.
//
// Takes and deletions first add to the store, and space returns only with a later compaction. The reserve therefore has
// a fixed part for the write-ahead log and two compactions, and a part that grows with the tables, whose deletions wait
// in the upper levels. Blob files are deleted without a copy, and need none. On a small volume the log and the
// compactions are smaller, so that most of the volume is left for messages.
#pragma once

#include "node/base/settings/settings.hpp"

#include <cstdint>
#include <string>

namespace burrow {

/// The size of the file system on which `data` is, or would be created. 0 if it is unknown.
[[nodiscard]] std::uint64_t read_volume_bytes(const std::string& data);
/// The size of the store's tables, without its blob files.
[[nodiscard]] std::uint64_t read_table_bytes(const std::string& data);

/// What must fit between disk.stop and disk.low.
[[nodiscard]] std::uint64_t working_space_of(const settings& with);
/// The free space below which inserts are refused.
[[nodiscard]] std::uint64_t disk_reserve_of(const settings& with, std::uint64_t volume_bytes,
                                            std::uint64_t table_bytes);

} // namespace burrow
