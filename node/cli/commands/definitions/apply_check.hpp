// Finds the step of a plan that the cluster would refuse, so that `burrow apply` fails before it changes anything, and
// a dry run fails too. It replays the steps on a model of the cluster, with the node's own rules. No I/O.
#pragma once

#include "cluster/queue/types/queue_limits.hpp"
#include "node/base/exit_code.hpp"
#include "node/cli/commands/definitions/definitions.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace burrow {

/// What decides about a step, besides the cluster's definitions.
struct apply_facts {
  std::uint64_t partitions_max = limits::partitions_max;
  std::uint64_t queues_max = 0, subscriptions_max = 0, schedules_max = 0; ///< of an account; 0 = no limit
  std::string webhooks_allow = "public";
  std::set<std::string> queues;          ///< ACCOUNT/QUEUE of all that exist
  std::set<std::string> deleted_tenants; ///< whose data is still being removed
  bool serves_zaqar = false;
};

struct refused_step {
  const apply_step* step = nullptr; ///< in the plan
  exit_code code = exit_usage;      ///< as if the cluster had refused it
  std::string reason;
};

/// `current` must have all sections.
[[nodiscard]] std::optional<refused_step> find_refused_step(const definitions& current, const apply_facts& facts,
                                                            const apply_plan& plan);

} // namespace burrow
