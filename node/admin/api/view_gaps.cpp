#include "node/admin/api/view_gaps.hpp"

#include "node/admin/doctor/doctor.hpp"
#include "node/admin/metrics/cluster_health.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {

view_gaps find_view_gaps(const admin_context& admin, const cluster_groups& seen) {
  view_gaps gaps;
  if (!admin.facts.cluster) return gaps;
  for (const auto& one : admin.facts.cluster->findings())
    if (one.check == "links")
      gaps.missing_links.push_back(fmt::format("{}: {}; {}", one.object, one.evidence, one.advice));
  if (seen.whole && seen.view.shards.size() == seen.view.map.shards.size()) return gaps;
  const auto own = ask_status(admin.system, admin.supervisor).value_or(node_status{});
  gaps.shards = shards_with_unknown_leader(seen, own, admin.facts.identity.node, !gaps.missing_links.empty());
  if (seen.whole && gaps.shards.empty()) return gaps;
  if (!gaps.missing_links.empty())
    gaps.reason = "control connections are missing, and leaders report through them";
  else if (!seen.whole)
    gaps.reason = "no leader of the metadata shard has responded; see burrow doctor";
  else
    gaps.reason =
        fmt::format("the report of {} is missing; see burrow doctor", human_count(gaps.shards.size(), "shard"));
  return gaps;
}

} // namespace burrow
