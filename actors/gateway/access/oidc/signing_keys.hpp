// An issuer's public keys (RFC 7517), and the check of a token's signature, which cjose computes. A key or URL in a
// token's own header is never used.
#pragma once

#include "actors/gateway/access/oidc/jwt.hpp"

#include <memory>

namespace burrow::oidc {

/// Whether the token names an RS, PS or ES algorithm.
[[nodiscard]] bool has_accepted_algorithm(const jwt& token);

class signing_keys {
 public:
  static constexpr std::size_t keys_max = 128;

  signing_keys() = default;
  /// Reads a JWK Set. It skips entries that are malformed, too weak, of another type, or not meant for signatures.
  explicit signing_keys(const json& key_set);

  /// A text that identifies the key which has signed the token; empty if none has.
  [[nodiscard]] std::string signer_of(const jwt& token) const;
  [[nodiscard]] bool contains(const std::string& signer) const;
  /// Whether the token has a key id, and it is in this set.
  [[nodiscard]] bool has_key_of(const jwt& token) const;
  [[nodiscard]] std::size_t size() const { return keys_.size(); }

 private:
  struct key;
  std::vector<std::shared_ptr<const key>> keys_;
};

} // namespace burrow::oidc
