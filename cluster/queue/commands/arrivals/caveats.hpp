// Notices parts of a request that have no effect. The results change no state, so they need no machine version.
#pragma once

#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

[[nodiscard]] inline bool is_waiting_for_delay(const message& item, instant now) {
  return item.hidden_until > now && item.claims == 0 && !item.claimed;
}

[[nodiscard]] inline bool expires_while_delayed(const message& item, instant now) {
  return is_waiting_for_delay(item, now) && !item.waits_for_parts() && item.expires != no_instant &&
         item.expires <= item.hidden_until;
}

} // namespace burrow::queue
