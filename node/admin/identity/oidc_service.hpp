// The node's side of OpenID Connect: creates the authenticator from the settings, reloads its issuers, and keeps their
// signing keys in the data directory.
#pragma once

#include "actors/gateway/access/oidc/access.hpp"
#include "node/base/background_thread.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/settings/settings.hpp"

namespace prometheus {
class Registry;
}

namespace burrow {

/// The authenticator may outlive it, but then verifies nothing.
class oidc_service {
 public:
  oidc_service() = default;
  ~oidc_service();
  oidc_service(const oidc_service&) = delete;
  oidc_service& operator=(const oidc_service&) = delete;

  /// Does not wait for any issuer. Errors: config_invalid, unavailable.
  [[nodiscard]] result<void> start(const settings& with, std::shared_ptr<const identity_store> identities,
                                   std::shared_ptr<prometheus::Registry> registry, std::shared_ptr<audit_log> audit);
  [[nodiscard]] const std::shared_ptr<oidc::authenticator>& authenticator() const { return authenticator_; }

 private:
  background_thread writes_{32}; ///< a slow disk must not delay verifications
  std::shared_ptr<oidc::authenticator> authenticator_;
};

} // namespace burrow
