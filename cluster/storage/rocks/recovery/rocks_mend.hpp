// One flipped bit in a part that a table cannot be opened without: its index, properties, range deletions or footer. A
// table that does not open keeps the whole store from opening, so for one bit all of it would be lost.
#pragma once

#include "cluster/base/result.hpp"

#include <string>
#include <vector>

namespace burrow {

/// Looks at the tables of a closed database that do not open. Where turning one bit makes the table whole, by all its
/// checksums and the order of its keys, that bit is turned on disk, too. Returns what was done, a line a table.
/// `scratch` is a file for copies, which is removed. Error: io_failed.
[[nodiscard]] result<std::vector<std::string>> mend_tables(const std::string& database, const std::string& scratch);

} // namespace burrow
