#include "cluster/replica/admission/insert_allowance.hpp"

#include <algorithm>

namespace burrow {

bool insert_allowance::take(const std::string& tenant, std::uint64_t bytes, duration now) {
  if (now - swept_at_ >= burst) {
    swept_at_ = now;
    std::erase_if(tenant_full_at_, [&](const auto& entry) { return entry.second <= now; });
  }
  const auto charged = [&](time full_at, std::uint64_t bytes_per_s) {
    return std::max<time>(full_at, now) + time{static_cast<std::int64_t>(bytes * 1'000'000 / bytes_per_s)};
  };
  const auto known = tenant_full_at_.find(tenant);
  const auto full_at = known == tenant_full_at_.end() ? time{0} : known->second;
  const auto of_tenant = charged(full_at, tenant_bytes_per_s), of_node = charged(node_full_at_, node_bytes_per_s);
  const bool is_quiet = full_at <= now + burst / 5 && bytes <= 2 * node_bytes_per_s;
  if (is_quiet ? of_node > now + burst : of_tenant > now + burst || of_node > now + time{burst} / 2) return false;
  tenant_full_at_[tenant] = of_tenant;
  node_full_at_ = of_node;
  return true;
}

} // namespace burrow
