// What the node's own log says of its shards and its disk.
#pragma once

#include "actors/common/node_messages.hpp"
#include "actors/common/shard_notice.hpp"
#include "cluster/storage/store.hpp"
#include "node/base/settings/settings.hpp"

namespace burrow {

void log_notice(const shard_notice& n);
void log_disk(const settings& with, const disk_state& now, const disk_space& space, std::uint64_t low);

} // namespace burrow
