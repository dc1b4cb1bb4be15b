#include "cluster/replica/admission/flight_limit.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

using namespace std::chrono_literals;
constexpr duration stays_for = 1s;
constexpr auto usual_sync = 500us;   ///< under load, of a disk that does not hold anybody up
constexpr auto command_takes = 25us; ///< about, from its request to its answer, on one core
constexpr int syncs_remembered = 8;
/// More cores parse requests and write responses at the same time, but a shard and the log writer use one core each.
constexpr std::size_t cores_per_factor = 4, factor_max = 4;

} // namespace

std::optional<std::size_t> flight_rule::of(const tenant_id& tenant, shard_backlog backlog, duration now) {
  if (tenant.empty()) return std::nullopt; // the cluster's own
  if (last_.tenant != tenant) {
    std::swap(last_, other_);
    last_.tenant = tenant;
  }
  last_.at = now;
  if (other_.tenant.empty() || now - other_.at >= stays_for) return std::nullopt;
  const auto per_shard = least_ + static_cast<std::size_t>(std::max(sync_ - usual_sync, 0us) / command_takes);
  const auto factor = std::clamp<std::size_t>(cores_ / cores_per_factor, 1, factor_max);
  return shares_.share(tenant, backlog, per_shard * factor, now);
}

void flight_rule::synced(std::chrono::microseconds took) { sync_ += (took - sync_) / syncs_remembered; }

} // namespace burrow
