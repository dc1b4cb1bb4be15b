// Reads an account's usage from the leaders of its shards when its usage_gate asks for that. Owned by the tenant's
// supervisor, which sends the queries and passes the results back.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/queue/queue_actor.hpp"

#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace burrow {

class usage_refresh {
 public:
  /// `common` must have an account, a gate and a table of leaders.
  usage_refresh(tenant_id tenant, std::vector<shard_id> shards, std::shared_ptr<const queue_settings> common);

  /// Returns one query per shard. Their `from` is not set.
  [[nodiscard]] std::vector<routed_work> begin();
  /// Returns the query to send again, if any.
  [[nodiscard]] std::optional<routed_work> receive(const answer_effect& response);
  /// Ends the refresh without the shards that have not responded.
  void end();
  /// When to call end(); empty if no refresh is running.
  [[nodiscard]] std::optional<duration> deadline() const { return deadline_; }

 private:
  [[nodiscard]] routed_work query(shard_id shard) const;

  tenant_id tenant_;
  std::vector<shard_id> shards_;
  std::shared_ptr<const queue_settings> common_;
  std::uint64_t number_ = 0;
  std::map<shard_id, unsigned> attempts_; ///< shards that have not responded yet
  std::optional<duration> deadline_;
  bool complete_ = false;
};

} // namespace burrow
