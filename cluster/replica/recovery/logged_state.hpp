// The state that a shard will have once its whole log is applied, from a store that must not be changed. The log's
// changes stay in memory.
#pragma once

#include "cluster/codec/log_records.hpp"
#include "cluster/storage/store.hpp"

#include <functional>

namespace burrow {

/// `applied` has the time and the offsets of the last entry.
using logged_pair_visitor =
    std::function<void(const codec::applied_record& applied, std::string_view key, std::string_view value)>;

/// Visits the pairs in order. The replica must be alone in its group, so that every entry counts as committed.
/// Errors: corrupt (the shard is damaged), io_failed.
[[nodiscard]] result<void> read_logged_state(const store& data, shard_id shard, const logged_pair_visitor& visit);

} // namespace burrow
