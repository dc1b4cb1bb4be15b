// Restores a backup to one node, runs its shards, and consumes the queues of the moving and the ordered tenant. Moves
// and redrives that were open in the backup continue meanwhile, and some of their replies are lost.
//
// The consumer must get each message of the backup exactly once, unless it has a ttl, and no other message. It must get
// each group in order, and no message that a claim or a delay in the backup still hides.
#pragma once

#include "cluster/backup/manifest.hpp"
#include "cluster/base/random.hpp"
#include "cluster/sim/findings.hpp"

namespace burrow::sim {

/// Returns the number of messages that were consumed.
std::uint64_t drain_restored(backup::target& from, const backup::manifest& backup, random& chance, findings& found);

} // namespace burrow::sim
