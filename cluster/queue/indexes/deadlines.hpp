// Where the deadlines of messages are indexed: in deadline groups, or in the queue's ttl order (records/README.md).
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

void join_group(work& w, queue_state& q, instant deadline, std::uint64_t group, place at);
void leave_group(work& w, const queue_state& q, instant deadline, std::uint64_t group, place at);

/// Indexes the expiry of a message. `at_end`: no message with a later place is in the ttl order, so it may join that.
void enter_expiry(work& w, queue_state& q, stored_message& x, bool at_end);
void leave_expiry(work& w, queue_state& q, const held& h);
/// Indexes it again under the expiry that it has now. The caller saves it.
void reindex_expiry(work& w, queue_state& q, held& h, bool at_end);
/// Gives it another expiry (no_instant = never). The caller saves it.
void set_expiry(work& w, queue_state& q, held& h, instant expires);

} // namespace burrow::queue
