// Reads how far a shard's stored state has come, without loading its replica.
#pragma once

#include "cluster/codec/log_records.hpp"
#include "cluster/storage/store.hpp"

namespace burrow {

/// May block on the disk. A shard without a readable state is at index 0 and at the first machine version.
[[nodiscard]] codec::applied_record stored_applied(const store& data, shard_id shard);

} // namespace burrow
