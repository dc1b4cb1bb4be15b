#include "node/server/log_notices.hpp"

#include "node/base/text.hpp"

#include <spdlog/spdlog.h>

namespace burrow {

void log_notice(const shard_notice& n) {
  const auto shard = n.shard.value;
  switch (n.what) {
  case shard_notice::kind::damaged:
    return spdlog::error("shard {} is damaged and out of service; its data is left unchanged: {}. If no other node has "
                         "a replica, stop this node and run `burrow shard repair {}` to recover the readable data",
                         shard, n.why, shard);
  case shard_notice::kind::quarantined: return spdlog::error("shard {} is out of service: {}", shard, n.why);
  case shard_notice::kind::time_ahead:
    return spdlog::warn(
        "the time of shard {} is {} s ahead of the clock and runs at half speed until the clock catches up", shard,
        static_cast<double>(n.ahead.count()) / 1000);
  case shard_notice::kind::distrusted:
    return spdlog::error("shard {}: the replica on node {:016x} must be replaced: {}", shard, n.node.value, n.why);
  case shard_notice::kind::time_met: return spdlog::info("the clock has caught up with the time of shard {}", shard);
  }
}

void log_disk(const settings& with, const disk_state& now, const disk_space& space, std::uint64_t low) {
  const auto free = human_size(space.free);
  if (now.stop)
    return spdlog::error("the disk is full: {} free for {}; all writes stop below disk.stop ({}). Free some space",
                         free, with.data, human_size(with.disk_stop));
  if (now.low)
    return spdlog::warn("disk space is low: {} free for {}; inserts are refused below disk.low ({}). Free some space",
                        free, with.data, human_size(low));
  spdlog::info("disk space is sufficient again: {} free for {}", free, with.data);
}

} // namespace burrow
