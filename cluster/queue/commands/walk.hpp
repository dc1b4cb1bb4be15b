// Reads the live messages of a queue. An expired message that these come across is discarded or dead-lettered.
#pragma once

#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/indexes/message_iterator.hpp"

namespace burrow::queue {

class walk : public message_iterator {
 public:
  walk(work& txn, queue_state& queue, const walk_request& request)
      : message_iterator(txn, queue, request, expire) {}
};

/// The message that shows this id. A name takes precedence over the id of a message without one.
[[nodiscard]] std::optional<held> find(work& txn, queue_state& queue, std::string_view id);

} // namespace burrow::queue
