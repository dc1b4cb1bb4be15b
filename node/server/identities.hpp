// What a node does about identity at its start: learns the table from shard 0, sees to it that nobody turns identity
// off by accident, and makes the key of whoever sits at its machine.
#pragma once

#include "actors/common/tenant_budget.hpp"
#include "actors/gateway/access/gate.hpp"
#include "actors/identity/identity_changes.hpp"
#include "node/base/settings/settings.hpp"

namespace burrow {

/// Errors: config_invalid (auth = none where identity was on), unavailable.
[[nodiscard]] result<void> learn_identities(caf::actor_system& system, const metadata_reach& shard,
                                            const loaded_settings& with, identity_store& into);

/// Gives the store what seals and opens secrets: the keys of secret_key_file, or else one that lies in shard 0. Errors:
/// config_invalid (the file), unavailable.
[[nodiscard]] result<void> learn_secret_keys(caf::actor_system& system, const metadata_reach& shard,
                                             const settings& with, identity_store& into);

struct local_operator {
  identity::table::credential_ptr key;
  std::string token;
};
[[nodiscard]] local_operator make_local_operator();
/// Writes operator.key, for the first of the admin listeners (URLs).
[[nodiscard]] result<void> write_operator_key(const std::string& directory, const std::vector<std::string>& admin,
                                              const local_operator& who);
/// What tenants weigh.
[[nodiscard]] tenant_weight weights_in(const std::shared_ptr<identity_store>& table);
/// Null: with auth = none accounts have no rates, unless a setting says so.
[[nodiscard]] std::shared_ptr<rate_keeper> rates_of_accounts(const loaded_settings& with);
[[nodiscard]] gate_options access_rights(const loaded_settings& loaded, const hash128& cluster,
                                         std::shared_ptr<const identity_store> known,
                                         identity::table::credential_ptr local, std::shared_ptr<rate_keeper> rates);

} // namespace burrow
