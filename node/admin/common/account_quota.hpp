// The limits on what an account stores, and how much of them it uses. Pure.
#pragma once

#include "cluster/identity/credential.hpp"
#include "node/admin/common/shard_usage.hpp"
#include "node/base/settings/settings.hpp"

#include <algorithm>
#include <functional>

namespace burrow {

/// 0 = no limit.
struct account_quota {
  std::uint64_t stored_bytes = 0, queues = 0;
};
using quota_lookup = std::function<account_quota(const std::string& account)>;

/// `owner` is null for an account without a tenant.
[[nodiscard]] inline account_quota quota_of(const identity::tenant* owner, const settings& node) {
  return {owner != nullptr && owner->stored_bytes > 0 ? owner->stored_bytes : node.stored_bytes,
          owner != nullptr && owner->queues > 0 ? owner->queues : node.queues};
}

/// 1 is the whole limit. Without a limit it is 0.
struct quota_use {
  double stored_bytes = 0, queues = 0;

  [[nodiscard]] double highest() const { return std::max(stored_bytes, queues); }
};

[[nodiscard]] inline quota_use use_of_quota(const account_holdings& held, const account_quota& quota) {
  const auto ratio = [](std::uint64_t used, std::uint64_t limit) {
    return limit == 0 ? 0 : static_cast<double>(used) / static_cast<double>(limit);
  };
  return {ratio(held.bytes, quota.stored_bytes), ratio(held.queues, quota.queues)};
}

} // namespace burrow
