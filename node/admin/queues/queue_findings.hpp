// Everything that `burrow doctor` reports about queues, topics, subscriptions and schedules.
#pragma once

#include "node/admin/doctor/doctor.hpp"

namespace burrow {

class shard_client;
struct survey;

/// `all` is null if there is no survey yet. Blocks while it reads schedules.
[[nodiscard]] std::vector<finding> diagnose_survey(const shard_client& shards, const survey* all);

} // namespace burrow
