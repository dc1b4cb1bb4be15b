// What /admin/v1/keys, tenants and auth do, apart from HTTP: who may do what, shown and ordered.
#pragma once

#include "actors/identity/identity_changes.hpp"
#include "node/admin/doctor/doctor.hpp"
#include "node/admin/identity/identity_orders.hpp"
#include "node/base/files/audit.hpp"

#include <variant>

namespace burrow {

class shard_client;

class identity_api {
 public:
  identity_api(caf::actor_system& system, const shard_client& shards, metadata_reach metadata,
               std::shared_ptr<identity_store> known, caf::actor spreader, std::shared_ptr<audit_log> audit)
      : system_(system)
      , shards_(shards)
      , metadata_(std::move(metadata))
      , known_(std::move(known))
      , spreader_(std::move(spreader))
      , audit_(std::move(audit)) {}

  using answer = std::variant<nlohmann::ordered_json, problem>;
  /// A page of keys: of one tenant, or all (empty); behind the id `after`.
  [[nodiscard]] answer keys(const std::string& tenant, const std::string& after) const;
  [[nodiscard]] answer tenants() const;

  struct order {
    const nlohmann::ordered_json& body;
    std::string who, request_id;
  };
  [[nodiscard]] answer order_keys(const order& what) const;
  [[nodiscard]] answer order_tenants(const order& what) const;
  /// Takes the note away that keeps nodes with auth = none from starting.
  [[nodiscard]] answer order_auth(const order& what) const;
  /// Ends all pre-signed URLs that the tenant has created so far.
  [[nodiscard]] answer revoke_urls(const std::string& tenant, const order& what) const;

  /// Creates the tenant of a Keystone project, unless it exists. Afterwards this node knows it.
  [[nodiscard]] answer create_project_tenant(const std::string& id, const std::string& name,
                                             const std::string& who) const;
  /// Whether rename_project_tenant() would change anything. Does not block.
  [[nodiscard]] bool needs_rename(const std::string& id, const std::string& name) const;
  [[nodiscard]] result<void> rename_project_tenant(const std::string& id, const std::string& name) const;

 private:
  [[nodiscard]] answer change_tenant(tenant_order wanted, const order& what) const;
  [[nodiscard]] answer order_all_keys(order_reader& reader, const order& what) const;
  [[nodiscard]] identity_changes table() const { return {system_, metadata_, known_, spreader_}; }

  caf::actor_system& system_;
  const shard_client& shards_;
  metadata_reach metadata_;
  std::shared_ptr<identity_store> known_;
  caf::actor spreader_;
  std::shared_ptr<audit_log> audit_;
};

/// Of keys that end within two weeks; nothing if there are none.
[[nodiscard]] std::vector<finding> keys_ending(const identity_store& known, instant now);

} // namespace burrow
