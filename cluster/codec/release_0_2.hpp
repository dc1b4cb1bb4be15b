// Release 0.2.0 uses text where later releases use types. This is the only translation between the two. Delete it, and
// its callers' lines, when nodes of 0.2.0 are no longer supported.
#pragma once

#include "cluster/base/error.hpp"
#include "cluster/codec/admin_query.hpp"

#include <string_view>

namespace burrow::codec::release_0_2 {

[[nodiscard]] std::string query_text(const admin_query& query);
/// Returns simple_query::unknown for any other text.
[[nodiscard]] admin_query parse_query(std::string_view text);
/// Whether the text of an `unavailable` error means error_cause::upgrade_pending.
[[nodiscard]] bool is_upgrade_pending(std::string_view text);

} // namespace burrow::codec::release_0_2
