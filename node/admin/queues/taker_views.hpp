// Who takes from a queue, and who holds which claim: what the gateways of all nodes remember (recent_takers), put
// together.
#pragma once

#include "actors/gateway/server/recent_takers.hpp"
#include "actors/identity/identity_store.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace burrow {

/// This node's reply to a takers_query.
[[nodiscard]] std::string takers_told(const recent_takers& known, hash128 queue);

/// Completes what message_views::claims() says by what each node told: whose the claims are, and who took of late.
void name_takers(nlohmann::ordered_json& out, const std::vector<std::string>& told, const identity_store& keys,
                 bool for_account);

} // namespace burrow
