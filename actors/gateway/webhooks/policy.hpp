// What this node allows webhooks to do, and the keys that seal their secrets. Dialects ask it when a subscription is
// created, and the sender asks it for each connection. Thread-safe.
#pragma once

#include "actors/gateway/webhooks/address_guard.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {
class secret_keys;
}

namespace burrow::webhooks {

struct new_secret {
  std::string text;   ///< whsec_..., shown once
  std::string sealed; ///< for the subscription's record
};

struct policy_options {
  address_guard guard = address_guard::parse("public").value();
  std::string mail_url{};                    ///< empty: mailto is refused
  std::shared_ptr<const secret_keys> keys{}; ///< null: a random key that lasts as long as the policy
  /// Whether a node of the cluster listens there. Thread-safe; may be null.
  std::function<bool(const ip_address&, std::uint16_t port)> is_listener{};
};

/// Errors are invalid_parameter, with an explanation for the client.
class policy {
 public:
  explicit policy(policy_options options);
  /// The policy of a gateway that was given none.
  [[nodiscard]] static std::shared_ptr<const policy> standard();

  /// Judges the host only if it is an address. Names are not resolved.
  [[nodiscard]] result<void> check_url(std::string_view url) const;
  [[nodiscard]] result<void> check_mailto(std::string_view url) const;
  /// The error does not name the address, because the tenant must not learn what internal names resolve to.
  [[nodiscard]] result<void> check_address(const ip_address& address, std::uint16_t port) const;
  [[nodiscard]] const std::string& mail_url() const { return options_.mail_url; }

  [[nodiscard]] new_secret create_secret() const;
  [[nodiscard]] result<new_secret> import_secret(std::string_view text) const;
  /// The signing key. Nothing if it was sealed with a key that this node lacks.
  [[nodiscard]] std::optional<std::string> open_secret(const std::string& sealed) const;

 private:
  [[nodiscard]] new_secret seal(std::string_view key) const;

  policy_options options_;
};

} // namespace burrow::webhooks
