// The subscriptions and schedules that are paused, as a restore leaves them, for `burrow doctor`.
#pragma once

#include "node/admin/doctor/doctor.hpp"
#include "node/admin/queues/queue_survey.hpp"

namespace burrow {

/// One finding for each kind. A pause may be intended, so it does not change the exit code. Blocks while it reads the
/// schedules from their shards.
[[nodiscard]] std::vector<finding> diagnose_pauses(const shard_client& shards, const queue_list& queues);

} // namespace burrow
