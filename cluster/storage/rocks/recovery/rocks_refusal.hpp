// Why a store does not open, by what follows from it. Only proven loss lets a node give its store up: whoever takes a
// lock, a missing right or a later version for loss throws away a healthy copy.
#pragma once

#include "cluster/base/result.hpp"

#include <cstdint>
#include <rocksdb/status.h>
#include <string>

namespace burrow {

/// The error of rocks_store::open() for a `status` that is not ok, of the database in `directory`:
///   lost_writes     files that this version wrote are gone or damaged;
///   config_invalid  a later version wrote them;
///   io_failed       they cannot be read now: rights, a lock, the disk, no file descriptors;
///   corrupt         anything else, of which nobody knows whether it is damage.
[[nodiscard]] error open_refusal(const rocksdb::Status& status, const std::string& directory, std::uint64_t synced);

/// The same for one that opened, but reached only `replayed` of `synced` sequence numbers: lost_writes or io_failed.
[[nodiscard]] error replay_refusal(const std::string& directory, std::uint64_t replayed, std::uint64_t synced);

} // namespace burrow
