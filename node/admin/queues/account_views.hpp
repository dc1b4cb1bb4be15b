// Accounts as an operator looks at them: what each holds and may hold, and what it was refused in the last hour.
#pragma once

#include "actors/gateway/access/recent_refusals.hpp"
#include "actors/gateway/server/account_traffic.hpp"
#include "actors/identity/identity_store.hpp"
#include "actors/identity/rate_keeper.hpp"
#include "node/admin/common/shard_usage.hpp"
#include "node/base/settings/settings.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace burrow {

/// This node's reply to simple_query::refusals.
[[nodiscard]] std::string refusals_told(const recent_refusals& known, instant now);

/// This node's reply to a traffic_query. Empty if it does not count the account separately.
[[nodiscard]] std::string traffic_reply(const account_traffic& traffic, const std::string& account);
/// The sum of such replies in a cluster of `nodes`.
[[nodiscard]] nlohmann::ordered_json traffic_json(const std::vector<std::string>& replies, std::size_t nodes);

/// The page with the tenants that belong to it, those that hold nothing, too. `after`: where it begins; `told`: what
/// each node said of refusals; `rates`: null, if accounts have none.
[[nodiscard]] nlohmann::ordered_json accounts_json(const usage_page& page, const std::string& after,
                                                   const std::vector<identity::table::tenant_ptr>& tenants,
                                                   const std::vector<std::string>& told, const settings& with,
                                                   const rate_keeper* rates);

} // namespace burrow
