#include "cluster/queue/types/operation_traits.hpp"

#include <algorithm>

namespace burrow::queue::columns {

std::size_t work_of(const purge& command) { return command.overflow ? command.overflow->count : 1; }

std::size_t work_of(const take& command) {
  // The retry of an attempt first examines the messages of its earlier claim, whatever its own limit is.
  constexpr std::size_t attempt_messages_max = 10;
  return std::max<std::size_t>(command.limit, command.only.size()) + (command.attempt ? attempt_messages_max : 0);
}

std::size_t work_of(const insert& command) { return command.items.size() * (1 + std::size_t{command.copies}); }
std::size_t work_of(const subscribe& command) {
  // These read all subscriptions of the queue.
  return command.options || command.action == subscribe_action::erase_all ? subscriptions_per_queue_max : 1;
}
std::size_t work_of(const renew&) { return named_claim_messages_max; }
std::size_t work_of(const unclaim& command) { return command.places.size(); }
std::size_t work_of(const redrive& command) { return 1 + command.ids.size(); }
std::size_t work_of(const left& command) { return command.numbers.size(); }

} // namespace burrow::queue::columns
