// Discards in words, so that the log, `queue why` and `doctor` agree.
#pragma once

#include "cluster/queue/types/discard_counts.hpp"

#include <string>

namespace burrow::queue {

/// As in "5 messages (3 expired, 2 dropped by drop_oldest)".
[[nodiscard]] std::string describe_discards(const discard_counts& counts);
/// As in "shop/orders". For a delivery queue it also names the subscription and its source.
[[nodiscard]] std::string describe_queue(const queue_ref& ref, bool is_delivery_queue);

} // namespace burrow::queue
