// The node's side of Keystone authentication: creates the authenticator from the settings, and creates the tenant of
// each project when its first token arrives. The tenant's label follows the project's name.
#pragma once

#include "node/admin/identity/identity_api.hpp"
#include "node/base/background_thread.hpp"

namespace prometheus {
class Registry;
}

namespace burrow {
namespace keystone {
class authenticator;
struct token_facts;
} // namespace keystone

/// Destroy it before the actor system. The authenticator may outlive it, but then finishes no validation.
class keystone_service {
 public:
  keystone_service(identity_api tenants, std::shared_ptr<const identity_store> known)
      : tenants_(std::move(tenants))
      , known_(std::move(known)) {}
  ~keystone_service();
  keystone_service(const keystone_service&) = delete;
  keystone_service& operator=(const keystone_service&) = delete;

  /// Does not wait for Keystone. Errors: config_invalid, if the password or the CA cannot be read; unavailable.
  [[nodiscard]] result<void> start(const settings& with, std::shared_ptr<prometheus::Registry> registry);
  [[nodiscard]] const std::shared_ptr<keystone::authenticator>& authenticator() const { return authenticator_; }

 private:
  static constexpr std::size_t creations_max = 1024, renames_max = 256;
  /// A creation is retried for this long, which outlasts the elections after a node's death.
  static constexpr std::chrono::seconds creation_time_max{12};

  /// Returns the reason if it failed.
  [[nodiscard]] std::string create_tenant(const keystone::token_facts& project,
                                          std::chrono::steady_clock::time_point deadline) const;
  void rename_tenant(const std::string& id, const std::string& name) const;

  const identity_api tenants_;
  const std::shared_ptr<const identity_store> known_;
  std::shared_ptr<keystone::authenticator> authenticator_;
  std::atomic<bool> stopping_ = false;
  background_thread creations_{creations_max};
  background_thread renames_{renames_max}; ///< separate, because requests wait for creations
};

} // namespace burrow
