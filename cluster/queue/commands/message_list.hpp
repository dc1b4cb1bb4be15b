// The query list_messages: a page of a queue, or a search in it.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

[[nodiscard]] messages_answer read_messages(work& txn, queue_state& queue, const list_messages& request);

/// Whether a claim with this idempotency key was made before.
[[nodiscard]] bool is_remembered(work& txn, queue_state& queue, const std::string& key);

} // namespace burrow::queue
