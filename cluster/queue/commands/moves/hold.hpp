// The hold on arrivals, under which a backup copies all shards (cluster/backup/README.md).
//
// A hold has no owner. The shard only remembers since which entry nothing has arrived, and reports that in every reply
// to hold_arrivals. Two replies with the same `quiet_since` prove that nothing arrived between them, however the
// commands were repeated or delayed, and whatever the clocks did.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <optional>

namespace burrow::queue {

class work;

/// During a hold, returns false. Otherwise records that the quiet has ended. Changes of a queue's layout call it too,
/// so that a backup has the same layouts on all shards.
[[nodiscard]] bool pass_hold(work& w);

/// During a hold, returns `busy` for every item. Otherwise records that the quiet has ended, and returns nothing.
[[nodiscard]] std::optional<arrive_reply> refuse_or_end_hold(work& w, const arrive& command);

} // namespace burrow::queue
