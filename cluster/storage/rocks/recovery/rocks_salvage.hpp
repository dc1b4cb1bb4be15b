// What can still be read of a damaged WAL, and how far a whole one reaches. RocksDB 7.8 cannot do it alone: told to
// skip damaged records it stops at the first intact one behind a damaged part of a longer record (its reader keeps the
// dropped part's hash), and its repair drops what the WAL holds of a family without tables.
#pragma once

#include "cluster/base/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {

/// Of a write batch as it stands in a WAL.
[[nodiscard]] std::uint64_t first_sequence(std::string_view batch);

/// The whole records of a WAL file, written anew one after the other; what fails its checksum is left out.
[[nodiscard]] std::string salvage_wal(std::string_view damaged);

/// The last sequence number to which the database's WAL files lead without damage or a gap, from `reached` on (0: from
/// wherever they begin). A replay that ends before it met something else than damage. Where a later version's records
/// follow it is the highest number there is. Error: io_failed.
[[nodiscard]] result<std::uint64_t> last_whole_sequence(const std::string& database, std::uint64_t reached);

/// True if the WAL files are readable and not empty, and do not lead to `sequence` without damage or a gap.
[[nodiscard]] bool wals_end_before(const std::string& database, std::uint64_t sequence);

/// The number of the oldest non-empty WAL file from number `lowest` on, if its first header is zeroed.
[[nodiscard]] std::optional<std::uint64_t> zeroed_first_wal(const std::string& database, std::uint64_t lowest);

/// Replaces each WAL file of the database by what can be read of it. The originals go to `kept`, made if need be;
/// files without damage stay untouched. Error: io_failed.
[[nodiscard]] result<void> salvage_wals(const std::string& database, const std::string& kept);

} // namespace burrow
