#include "node/admin/doctor/zone_doctor.hpp"

#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using placement::zone_obstacle;

constexpr const char* queue_zone_check = "queue-zone";
constexpr std::size_t queues_named_max = 10;

std::string votes_text(const std::vector<placement::zone_votes>& votes) {
  std::string out;
  for (const auto& one : votes) out += fmt::format("{}{}: {}", out.empty() ? "" : ", ", one.zone, one.votes);
  return out;
}

finding finding_of(const queue_zone& one) {
  finding out{severity::warn, queue_zone_check, one.queue.tenant + '/' + one.queue.queue, {}};
  const auto shard = one.shard.value;
  switch (one.obstacle) {
  case zone_obstacle::no_node:
    out.evidence = fmt::format("the queue prefers zone {}, which has no node", one.zone);
    out.advice = "set the queue's zone to one that burrow members lists, or start a node in that zone";
    break;
  case zone_obstacle::no_voter:
    out.evidence = fmt::format("the queue prefers zone {}, which has no voter of shard {}", one.zone, shard);
    out.advice = fmt::format("set the queue's zone to that of a voter; burrow shards {} lists them", shard);
    break;
  case zone_obstacle::pinned:
    out.evidence = fmt::format("the queue prefers zone {}, but shard {} is pinned to another zone", one.zone, shard);
    out.advice = fmt::format("remove the pin: burrow shard unpin {}", shard);
    break;
  case zone_obstacle::outvoted:
    out.evidence = fmt::format("the queue prefers zone {}, but is outvoted on shard {} ({}); a zone needs two thirds",
                               one.zone, shard, votes_text(one.votes));
    out.advice = fmt::format("pin the leader to the voter in zone {}: burrow shard transfer-leader {} --to NODE",
                             one.zone, shard);
    break;
  case zone_obstacle::none: break;
  }
  return out;
}

} // namespace

std::vector<finding> diagnose_zones(const std::vector<queue_zone>& queues, const zone_bytes& sent) {
  std::vector<finding> out;
  std::size_t blocked = 0;
  for (const auto& one : queues) {
    if (one.obstacle != zone_obstacle::none && ++blocked <= queues_named_max) out.push_back(finding_of(one));
  }
  if (blocked > queues_named_max) {
    out.push_back({severity::warn, queue_zone_check, human_count(blocked - queues_named_max, "more queue"),
                   "the preferred zone cannot take effect", "fix the queues above, then run burrow doctor again"});
  } else if (blocked == 0 && !queues.empty()) {
    out.push_back({severity::ok, queue_zone_check, human_count(queues.size(), "queue"),
                   "nothing conflicts with the preferred zone"});
  }
  std::string bytes;
  for (const auto& [zone, count] : sent)
    bytes += fmt::format("{}{} to zone {}", bytes.empty() ? "" : ", ", human_size(count), zone);
  if (!bytes.empty()) out.push_back({severity::ok, "zone-traffic", "sent since the node started", bytes});
  return out;
}

} // namespace burrow
