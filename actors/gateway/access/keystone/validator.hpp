// The steps of one validation: asks Keystone, maps the roles, and makes sure that the project has a tenant. Runs on the
// pool's thread.
#pragma once

#include "actors/gateway/access/keystone/client.hpp"
#include "actors/gateway/access/keystone/validation.hpp"
#include "actors/identity/identity_store.hpp"

namespace burrow::keystone {

/// Creates the tenant of a project without blocking the caller. Calls `done` once, from any thread, whether or not the
/// tenant exists then.
using tenant_creator = std::function<void(const token_facts& project, std::function<void()> done)>;

class validator {
 public:
  struct callbacks {
    std::function<void()> keystone_finished; ///< called first; creating a tenant may take longer
    std::function<void(outcome)> finished;
  };

  /// The references outlive the pool's thread.
  validator(const options& with, client& keystone, http_pool& pool, const identity_store& identities,
            tenant_creator create_tenant);

  void validate_token(const std::string& token, const callbacks& to);
  /// `candidates` is not empty. The signature is valid if it matches one of them.
  void validate_signature(std::vector<signed_parts> candidates, const callbacks& to);

 private:
  void read_secret(token_facts facts, const std::string& access_id, const callbacks& to);
  void conclude(token_facts facts, std::string ec2_secret, const callbacks& to);
  [[nodiscard]] identity::table::tenant_ptr tenant_of(const token_facts& facts) const;
  [[nodiscard]] outcome outcome_of(const token_facts& facts, std::string ec2_secret) const;

  const options& options_;
  client& client_;
  http_pool& pool_;
  const identity_store& identities_;
  const tenant_creator create_tenant_;
  /// After Keystone's policy has denied an EC2 secret, none is requested until then.
  std::chrono::steady_clock::time_point next_secret_at_{};
};

} // namespace burrow::keystone
