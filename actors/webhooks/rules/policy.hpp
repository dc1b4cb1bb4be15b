// What this node allows webhooks to do, and the keys that seal their secrets. Dialects ask it when a subscription is
// created, and the sender asks it for each connection. Thread-safe.
#pragma once

#include "actors/webhooks/rules/address_guard.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {
class secret_keys;
}

namespace burrow::webhooks {

struct new_secret {
  std::string text;   ///< whsec_..., shown once
  std::string sealed; ///< for the subscription's record
};

/// A metadata entry or an SQS attribute.
struct message_attribute {
  std::string name, type, value;
};
/// Takes the stored body with its trailer.
using attribute_reader = std::vector<message_attribute> (*)(const queue::message_attributes&, std::string_view);

class message_format;
class policy;
class sns_keyring;
class sns_signer;

/// Creates the format of one subscription. The policy outlives it. The signer may be null.
using format_factory = std::shared_ptr<const message_format> (*)(const queue::subscription_view&, const policy&,
                                                                 const sns_signer*);

/// What a message of SNS says about its sender.
struct sns_site {
  std::string region = "us-east-1";
  std::string base_url{}; ///< empty: the address through which the URL was subscribed
  /// The number of a tenant's account; empty if it is unknown. Thread-safe; may be null.
  std::function<std::string(std::string_view tenant)> account_of{};
  std::shared_ptr<sns_keyring> keys{}; ///< null: nothing can be signed
  format_factory format = nullptr;     ///< null: bodies are sent as they are
};

struct policy_options {
  address_guard guard = address_guard::parse("public").value();
  std::string mail_url{};                    ///< empty: mailto is refused
  std::shared_ptr<const secret_keys> keys{}; ///< null: a random key that lasts as long as the policy
  /// Whether a node of the cluster listens there. Thread-safe; may be null.
  std::function<bool(const ip_address&, std::uint16_t port)> is_listener{};
  bool uses_proxy = false;
  attribute_reader attributes_of = nullptr; ///< null: only the metadata is known
  sns_site sns{};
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
  [[nodiscard]] attribute_reader attributes_of() const { return options_.attributes_of; }
  [[nodiscard]] const sns_site& sns() const { return options_.sns; }

  [[nodiscard]] new_secret create_secret() const;
  [[nodiscard]] result<new_secret> import_secret(std::string_view text) const;
  /// The signing key. Nothing if it was sealed with a key that this node lacks.
  [[nodiscard]] std::optional<std::string> open_secret(const std::string& sealed) const;
  /// Encrypts the token of an SNS confirmation, as text.
  [[nodiscard]] std::string seal_token(std::string_view token) const;
  [[nodiscard]] std::optional<std::string> open_token(std::string_view sealed) const;
  /// Encrypts the values of the headers, unless they are encrypted already.
  void seal_headers(queue::subscription_options& options) const;
  /// The reverse. False if the node lacks the key; then nothing has changed.
  [[nodiscard]] bool open_headers(queue::subscription_options& options) const;

  struct resealing {
    std::optional<queue::subscribe> command{}; ///< nothing: there is nothing to change
    std::size_t changed = 0;                   ///< secrets, where all headers count as one
    std::size_t locked = 0;                    ///< those that stay under another key
  };
  /// The change that encrypts all secrets of a subscription with the newest key.
  [[nodiscard]] resealing reseal(const queue::subscription_view& view, instant now) const;

 private:
  [[nodiscard]] new_secret seal(std::string_view key) const;

  policy_options options_;
};

} // namespace burrow::webhooks
