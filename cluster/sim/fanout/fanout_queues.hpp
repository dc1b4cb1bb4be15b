// The queues of the tenant that uses subscriptions. Each shard has one source, with up to four subscriptions: two URLs,
// of which the first has a dead-letter queue on the next shard, a queue on the same shard, and a queue on the next one.
#pragma once

#include "cluster/queue/types/subscription.hpp"

#include <string>
#include <vector>

namespace burrow::sim {

inline constexpr std::uint64_t fanout_subscriptions = 4;
inline constexpr std::string_view fanout_source_prefix = "news-";

[[nodiscard]] inline std::string fanout_name(std::string_view prefix, shard_id shard) {
  return std::string(prefix) + std::to_string(shard.value);
}
[[nodiscard]] inline std::string fanout_id(std::uint64_t number) { return message_id{1, number}.text26(); }
[[nodiscard]] inline bool is_fanout_source(const std::string& name) {
  return name.starts_with(fanout_source_prefix) && !queue::looks_like_delivery_queue(name);
}

/// The queues of a shard in which copies end up.
[[nodiscard]] inline std::vector<std::string> fanout_destinations(shard_id shard) {
  const auto source = fanout_name(fanout_source_prefix, shard);
  return {queue::delivery_queue_name(source, fanout_id(0)), queue::delivery_queue_name(source, fanout_id(1)),
          fanout_name("near-", shard), fanout_name("far-", shard), fanout_name("failed-", shard)};
}

} // namespace burrow::sim
