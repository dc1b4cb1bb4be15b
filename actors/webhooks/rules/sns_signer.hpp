// The RSA key with which the cluster signs SNS messages to URLs (proto/api/sns.md section 8).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct evp_pkey_st;

namespace burrow::webhooks {

/// The 32 hexadecimal digits that name a certificate in its URL.
[[nodiscard]] std::string sns_certificate_id(std::string_view certificate_pem);

/// Thread-safe.
class sns_signer {
 public:
  /// Nothing if the text is not a private key.
  [[nodiscard]] static std::optional<sns_signer> open(std::string_view key_pem, std::string_view certificate_pem);

  [[nodiscard]] const std::string& certificate_id() const { return certificate_id_; }
  /// RSA PKCS #1 v1.5 with SHA-256 or SHA-1, in Base64. Empty if OpenSSL refuses. It takes about a millisecond,
  /// unless this signer or a copy of it has recently signed the same text.
  [[nodiscard]] std::string sign(std::string_view text, bool uses_sha256) const;

 private:
  struct recent_signatures;

  std::shared_ptr<evp_pkey_st> key_;
  std::shared_ptr<recent_signatures> recent_;
  std::string certificate_id_;
};

/// This node's copy of the keys that shard 0 stores. Thread-safe; no call blocks.
class sns_keyring {
 public:
  virtual ~sns_keyring() = default;
  /// Nothing until the key has been loaded. The first call starts to load it, or to generate it.
  [[nodiscard]] virtual std::optional<sns_signer> request_signer() = 0;
  /// Empty if this node has not loaded it.
  [[nodiscard]] virtual std::string certificate(std::string_view id) const = 0;
  /// Loads the certificates, and never generates one. `done` is called once, on any thread, with false after a failure.
  virtual void reload(std::function<void(bool)> done) = 0;
};

} // namespace burrow::webhooks
