// The steps of one validation: asks Keystone, maps the roles, and makes sure that the project has a tenant. Runs on the
// pool's thread.
#pragma once

#include "actors/gateway/access/keystone/project_reader.hpp"
#include "actors/gateway/access/keystone/grant.hpp"
#include "actors/identity/identity_store.hpp"

namespace burrow::keystone {

/// Changes the tenants of projects without blocking the caller.
struct tenant_changes {
  /// Calls `done` once, from any thread, with the reason if the tenant could not be created.
  std::function<void(const token_facts& project, std::function<void(const std::string& failure)> done)> create;
  /// Does nothing if the tenant already has this name. A failure is not reported: the next validation tries again.
  std::function<void(const std::string& project_id, const std::string& name)> rename;
};

class validator {
 public:
  struct callbacks {
    std::function<void()> keystone_finished; ///< called first; creating a tenant may take longer
    std::function<void(outcome)> finished;
  };

  /// The references outlive the pool's thread.
  validator(const options& with, client& keystone, project_reader& projects, http_pool& pool,
            const identity_store& identities, tenant_changes tenants);

  void validate_token(const std::string& token, const callbacks& to);
  /// `candidates` is not empty. The signature is valid if it matches one of them.
  void validate_signature(std::vector<signed_parts> candidates, const callbacks& to);
  /// Grants the pre-signed URLs of a project, unless it is known to be disabled or deleted.
  void validate_project(const std::string& id, const callbacks& to) const;
  /// Also updates the name of its tenant.
  void read_project(const std::string& id, const project_reader::completion& done) const;

 private:
  void follow_name(const token_facts& facts) const;
  [[nodiscard]] outcome outcome_of_project(const std::string& id, project_state state) const;
  /// The outcome if Keystone gave no decision.
  [[nodiscard]] outcome failure() const;
  void read_secret(token_facts facts, const std::string& access_id, const callbacks& to);
  void conclude(token_facts facts, std::string ec2_secret, const callbacks& to);
  [[nodiscard]] identity::table::tenant_ptr tenant_of(const token_facts& facts) const;
  [[nodiscard]] outcome outcome_of(const token_facts& facts, std::string ec2_secret,
                                   const std::string& creation_failure = {}) const;

  const options& options_;
  client& client_;
  project_reader& projects_;
  http_pool& pool_;
  const identity_store& identities_;
  const tenant_changes tenants_;
  /// After Keystone's policy has denied an EC2 secret, none is requested until then.
  std::chrono::steady_clock::time_point next_secret_at_{};
};

} // namespace burrow::keystone
