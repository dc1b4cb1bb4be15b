// The endings of a queue in pages, newest first.
#pragma once

#include "node/admin/common/shard_client.hpp"

namespace burrow {

/// Reads one page of each partition, and keeps the endings of the period that all of them cover. Blocks its caller.
/// Nothing if a shard did not respond.
[[nodiscard]] std::optional<queue::endings_answer>
read_ending_page(const shard_client& shards, const queue_partitions& partitions, const queue::list_endings& query);

} // namespace burrow
