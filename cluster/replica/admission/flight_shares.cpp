#include "cluster/replica/admission/flight_shares.hpp"

#include <algorithm>
#include <iterator>

namespace burrow {

std::size_t flight_shares::share(const tenant_id& tenant, shard_backlog backlog, std::size_t per_shard, duration now) {
  if (now - swept_at_ >= backlog_kept) forget_old(now);
  if (backlog.commands == 0 && !tenants_.contains(tenant)) return per_shard;
  auto& all = tenants_[tenant];
  auto& here = all.shards[backlog.shard];
  all.total -= here.commands;
  here = {std::min(backlog.commands, per_shard), now};
  all.total += here.commands;
  const auto per_node = full_shares * per_shard;
  if (all.shards.size() <= full_shares || all.total <= per_node) return per_shard;
  return std::max<std::size_t>(1, here.commands * per_node / all.total);
}

void flight_shares::forget_old(duration now) {
  swept_at_ = now;
  for (auto tenant = tenants_.begin(); tenant != tenants_.end();) {
    auto& all = tenant->second;
    std::erase_if(all.shards, [&](const auto& one) { return now - one.second.at >= backlog_kept; });
    all.total = 0;
    for (const auto& one : all.shards) all.total += one.second.commands;
    tenant = all.shards.empty() ? tenants_.erase(tenant) : std::next(tenant);
  }
}

} // namespace burrow
