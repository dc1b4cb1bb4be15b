#include "cluster/routing/undo.hpp"

#include <map>

namespace burrow {

const std::string& key_of(const operation& what) {
  static const std::string none;
  if (const auto* put = std::get_if<queue::insert>(&what.what)) return put->idempotency_key;
  if (const auto* move = std::get_if<queue::redrive>(&what.what)) return move->idempotency_key;
  const auto* take = std::get_if<queue::take>(&what.what);
  return take != nullptr ? take->idempotency_key : none;
}

std::vector<queue::unclaim> undo_of(const operation& what, const queue::take_reply& taken, std::uint32_t step) {
  if (taken.replayed) return {};
  const auto& key = key_of(what);
  std::map<claim_id, std::vector<place>> claims;
  for (const auto& m : taken.items) {
    // What a DELETE took shows the claim it may have been under: it is gone, and the queue will find none.
    if (m.claimed && m.claim.value != 0) claims[m.claim].push_back(m.place);
  }
  std::vector<queue::unclaim> out;
  for (auto& [claim, places] : claims) out.push_back({claim, std::move(places), key, step});
  // That a later step found nothing is remembered, too.
  if (out.empty() && !key.empty() && step > 0) out.push_back({claim_id{}, {}, key, step});
  return out;
}

} // namespace burrow
