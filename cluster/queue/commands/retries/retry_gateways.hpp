// Which gateways a shard remembers, and when their replies expire (retry_cache.hpp).
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Whether all retries of its commands have ended.
[[nodiscard]] bool is_silent(const gateway_record& gateway, instant now);
/// Marks all its replies as finished. Its highest number stays, so a late copy of a command is still refused.
void forget_replies(gateway_record& gateway);
/// Drops finished replies: those of this entry, and at most `pages_max` pages of earlier ones.
void drop_finished_replies(work& w, gateway_state& gateway, std::size_t pages_max);

/// Evicts a gateway if there is no room for the new one. False: this entry cannot make room.
[[nodiscard]] bool make_room_for_gateway(work& w, std::uint64_t id);
/// Ensures that forget_gateways() runs when this gateway, which keeps replies, has become silent.
void schedule_gateway_expiry(work& w, const gateway_state& gateway);
/// Clears shard_record::gateways_lost once no gateway can retry a command from before the loss.
void expire_gateway_loss(work& w);

} // namespace burrow::queue
