// Reads an account's usage from the leaders of its shards when its usage_gate asks for that. Owned by the tenant's
// supervisor, which sends the queries and passes the results back.
//
// A wide account may hold something on any shard. Each refresh asks the shards where something was found, and at most
// one per second asks all of them, because a read wakes a sleeping shard.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/queue/queue_actor.hpp"
#include "cluster/placement/route.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace burrow {

class usage_refresh {
 public:
  /// `common` must have an account, a gate and a table of leaders.
  usage_refresh(tenant_id tenant, const placement::routing& how, std::shared_ptr<const queue_settings> common);

  /// Returns one query per shard. Their `from` is not set.
  [[nodiscard]] std::vector<routed_work> begin();
  /// Returns further queries: one that failed, or those for the other shards of an account that turns out to be wide.
  [[nodiscard]] std::vector<routed_work> receive(const answer_effect& response);
  /// Ends the refresh without the shards that have not responded.
  void end();
  /// When to call end(); empty if no refresh is running.
  [[nodiscard]] std::optional<duration> deadline() const { return deadline_; }

 private:
  [[nodiscard]] routed_work query(shard_id shard) const;
  void ask(shard_id shard, std::vector<routed_work>& queries);
  void ask_other_shards(std::vector<routed_work>& queries);
  void record(shard_id shard, const queue::tenants_answer& totals);

  tenant_id tenant_;
  placement::routing routing_;
  std::vector<shard_id> homes_;
  std::set<shard_id> occupied_;     ///< other shards that have or had a partition
  std::optional<duration> scanned_; ///< when all other shards were last asked; empty: the account is not wide
  std::shared_ptr<const queue_settings> common_;
  std::uint64_t number_ = 0;
  std::map<shard_id, unsigned> attempts_; ///< shards that have not responded yet
  std::optional<duration> deadline_;
  bool complete_ = false;
};

} // namespace burrow
