// Who takes from a queue, and who holds which claim: the claims that a scan has found, and what the gateways of all
// nodes remember (recent_takers), put together.
#pragma once

#include "actors/gateway/server/recent_takers.hpp"
#include "actors/identity/identity_store.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace burrow {

struct claim_census;

/// This node's reply to a takers_query, whose `scope` is as for recent_takers::workers_of().
[[nodiscard]] std::string takers_told(const recent_takers& known, hash128 scope);

/// The schema Takers. `told` has the reply of each node, or an empty text for one that did not respond.
[[nodiscard]] nlohmann::ordered_json takers_view(const claim_census& census, const std::vector<std::string>& told,
                                                 const identity_store& keys, bool for_account, instant now);

} // namespace burrow
