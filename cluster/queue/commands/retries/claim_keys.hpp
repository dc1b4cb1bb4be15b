// Busy workers create idempotency keys faster than senders do, and must not use up the room that senders need.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <algorithm>

namespace burrow::queue {

/// In a queue with many keys, the key of a claim is kept only for the claim's hide.
inline constexpr std::uint16_t version_short_claim_keys = 6;

/// How long the key of `claim` is kept, in a queue that has `keys` with it and otherwise keeps them for `window`.
/// A claim whose response was lost cannot be extended, so after its hide a retry has nothing to recover.
[[nodiscard]] inline duration claim_key_window(const take& claim, std::uint64_t keys, duration window) {
  const bool has_many_keys = claim.bounds.keys_max > 0 && keys > claim.bounds.keys_max / 64;
  const bool is_renewed_by_retry = claim.attempt && claim.step == 0;
  return has_many_keys && !is_renewed_by_retry ? std::min(window, claim.hide.value_or(window)) : window;
}

} // namespace burrow::queue
