// What time and purges leave behind: due deadlines, worked off a bounded number at a time, and the keys of purged
// queues, removed by clock entries. Until then it is logically gone, which every read and take checks by itself.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

/// Works off what is due in one queue, at most `messages_max`; false if something is left.
bool work_off(work& w, queue_state& q, std::size_t messages_max);
/// The same over the whole shard, earliest deadline first.
void work_off_shard(work& w, std::size_t messages_max);

/// Removes keys of purged queues as far as the work bound allows.
void sweep(work& w);

} // namespace burrow::queue
