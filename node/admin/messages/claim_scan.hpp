// Finds the claimed jobs of queues by a scan without bodies, because an index of claims would cost every job two more
// writes. Claims are usually at the front of a queue, or at its tail if it is lifo. Delays and priorities can leave
// some in the middle, so the result also has the number that the counters report.
#pragma once

#include "cluster/queue/types/jobs/claim_holder.hpp"
#include "node/admin/messages/message_scan.hpp"
#include "node/admin/survey/survey.hpp"

namespace burrow {

/// The numbers of claims repeat between shards.
struct claim_reference {
  shard_id shard;
  claim_id number;
  bool is_home = false; ///< the shard is that of the queue's first partition
  auto operator<=>(const claim_reference&) const = default;
};

struct claimed_job {
  std::string queue, id, kind, task_id;
  claim_reference claim;
  instant ends;
  instant claimed; ///< no_instant if that is not stored
  std::optional<queue::claim_holder> holder;
  instant now; ///< by the clock of its shard
};

struct claim_census {
  queue_ref scope{}; ///< without a queue, the whole account
  std::vector<claimed_job> jobs{};
  std::uint64_t claimed = 0; ///< more than `jobs` if the scan has not found them all
  bool is_complete = true;   ///< every message was examined
  message_access access{};
};

/// Blocks its caller. Error: not_leader, if a shard did not respond.
[[nodiscard]] result<claim_census> find_queue_claims(const message_scanner& scanner, const queue_ref& name,
                                                     const message_access& access);
/// Scans the account's queues that have claims in the survey. Blocks its caller.
[[nodiscard]] claim_census find_account_claims(const message_scanner& scanner, const survey& all,
                                               const tenant_id& account, const message_access& access);

} // namespace burrow
