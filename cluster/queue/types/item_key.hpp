// The partition to which a message belongs because of its group or its name.
#pragma once

#include "cluster/queue/types/layout.hpp"

namespace burrow::queue {

/// Returns nothing if the message has neither. A name that has the form of an id belongs to the partition that the id
/// names, if the queue has one on that shard.
[[nodiscard]] inline std::optional<std::size_t> keyed_partition(const layout& of, std::string_view group,
                                                                std::string_view name) {
  if (!group.empty()) return partition_of(group, of.keyed);
  if (name.empty()) return std::nullopt;
  if (const auto id = message_id::parse26(name))
    if (const auto named = of.index_of(id->shard())) return named;
  return partition_of(name, of.keyed);
}

} // namespace burrow::queue
