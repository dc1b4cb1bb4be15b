// For a repair only: a database some of whose blocks cannot be read, put together anew without them. RocksDB has no
// such thing: its repair leaves out a whole table for one bad block, and a compaction that meets the block stops the
// store.
#pragma once

#include "cluster/storage/rocks/rocks_store.hpp"

#include <functional>
#include <string_view>
#include <vector>

namespace burrow {

/// Whether every block of every table is what its checksum says. Errors: corrupt, io_failed. A damaged blob needs
/// no rescue: once its shard is repaired, compactions drop it without reading it.
[[nodiscard]] result<void> check_tables(rocks_store& from);

/// Writes what can be read of `from`, which nobody writes to, into a new store in the directory `to`, made for it;
/// returns the ranges that lack something. Where a key may have been written to a broken block since, it has its value
/// of before if `may_be_old` says so, and is left out otherwise. Synced when it returns. Error: io_failed.
using age_rule = std::function<bool(family, std::string_view key)>;
[[nodiscard]] result<std::vector<unreadable_range>> rescue_tables(rocks_store& from, const rocks_options& to,
                                                                  const age_rule& may_be_old);

/// Puts the database of the closed store `from` into the place of the closed one in `to`, whose own goes to `from`:
/// after a crash `to` has the one or the other. Error: io_failed.
[[nodiscard]] result<void> exchange_databases(const std::string& to, const std::string& from);

} // namespace burrow
