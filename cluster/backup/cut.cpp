#include "cluster/backup/cut.hpp"

#include "cluster/backup/manifest.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/replies.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

constexpr duration round_pause{200};
/// Long enough for an election. During a hold there is less patience, because moves are waiting.
constexpr duration leader_patience{10'000}, hold_patience{3'000};

struct hold_replies {
  std::map<shard_id, queue::hold_status> status;
  std::vector<shard_id> missing;
  std::string reason;
};

/// Sends hold_arrivals to all shards, and again to those that fail, until `patience` has passed.
result<hold_replies> send_holds(cluster_access& cluster, const std::vector<shard_id>& shards, duration length,
                                duration patience) {
  hold_replies out{{}, shards, {}};
  const auto deadline = cluster.now() + patience;
  for (auto rounds = patience / round_pause; rounds > 0; --rounds) {
    const auto asked = std::exchange(out.missing, {});
    std::vector<shard_command> commands;
    for (const auto shard : asked) commands.push_back({shard, {{}, {}, queue::hold_arrivals{length}}});
    const auto replies = cluster.propose(std::move(commands));
    for (std::size_t i = 0; i < asked.size(); ++i) {
      if (const auto status = replies[i] ? queue::hold_status_of(*replies[i]) : std::nullopt)
        out.status.emplace(asked[i], *status);
      else
        out.missing.push_back(asked[i]);
      if (!replies[i] && !replies[i].error().context.empty()) out.reason = replies[i].error().context;
    }
    if (out.missing.empty() || cluster.now() >= deadline) break;
    if (auto waited = cluster.pause(round_pause); !waited) return waited.error();
  }
  return out;
}

result<hold_replies> require_holds(cluster_access& cluster, const std::vector<shard_id>& shards, duration length) {
  auto replies = send_holds(cluster, shards, length, hold_patience);
  if (!replies || replies->missing.empty()) return replies;
  return error{errc::unavailable, "no leader responded for " + shards_text(replies->missing)};
}

result<cut> checkpoint_under_hold(cluster_access& cluster, std::uint64_t id, const std::vector<shard_id>& shards) {
  // A message may have left a shard after that shard's hold, and arrived at one that did not hold yet. So each copy
  // must reach an entry that was logged after all shards held.
  const auto barrier = require_holds(cluster, shards, hold_length);
  if (!barrier) return barrier.error();
  cut out{id, {}, {}};
  for (const auto& [shard, status] : barrier->status) out.reached.emplace(shard, status.index);
  out.nodes = cluster.checkpoint(id, out.reached);
  auto lacking = shards;
  std::erase_if(lacking, [&](shard_id shard) { return out.nodes.contains(shard); });
  if (lacking.empty()) return out;
  return error{errc::unavailable, "no node created a checkpoint of " + shards_text(lacking) + "; see the nodes' logs"};
}

} // namespace

result<reachable_shards> find_leaders(cluster_access& cluster, const std::vector<shard_id>& shards) {
  const auto replies = send_holds(cluster, shards, duration{0}, leader_patience);
  if (!replies) return replies.error();
  reachable_shards out{{}, replies->missing, replies->reason};
  for (const auto& [shard, status] : replies->status) out.found.push_back(shard);
  return out;
}

result<cut> make_cut(cluster_access& cluster, std::uint64_t id, const std::vector<shard_id>& shards) {
  const auto held = require_holds(cluster, shards, hold_length);
  auto out = held ? checkpoint_under_hold(cluster, id, shards) : held.error();
  const auto released = require_holds(cluster, shards, duration{0});
  if (!out) return out;
  if (!released) return released.error();
  // Every shard was held from before the barrier until after the checkpoints, or the cut fails below.
  BURROW_ASSERT(held->status.size() == out->reached.size() && released->status.size() == out->reached.size());
  for (const auto& [shard, status] : released->status) {
    if (status.quiet_since == held->status.at(shard).quiet_since) continue;
    return error{errc::unavailable, "the checkpoints took so long that " + shards_text({shard}) + " resumed its moves"};
  }
  return out;
}

} // namespace burrow::backup
