// Compares the revision by which a request was routed with the shard's own (README.md).
#pragma once

#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/query.hpp"

#include <optional>

namespace burrow::queue {

/// False for all requests to a queue that never had partitions, which therefore skip find_mismatch().
[[nodiscard]] inline bool involves_layout(const queue_partition& own, std::uint64_t revision) {
  return revision != 0 || own.has_layout();
}

/// Returns nothing if the request may run.
[[nodiscard]] std::optional<layout_mismatch> find_mismatch(const queue_partition& own, const command& request);
[[nodiscard]] std::optional<layout_mismatch> find_mismatch(const queue_partition& own, const query& request);

} // namespace burrow::queue
