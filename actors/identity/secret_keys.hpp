// Seals the secrets of tenants' keys, for whoever has to compute with them: a signature (SigV4) cannot be checked by a
// hash. AES-256-GCM, bound to the id of the key and to its tenant, so that what is sealed for one opens for no other.
#pragma once

#include "cluster/identity/credential.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// What seals secrets. 0 is the one that the cluster keeps in shard 0; those of secret_key_file are 1 and higher.
struct secret_key {
  std::uint32_t number = 0;
  std::string bytes; ///< 32
  bool operator==(const secret_key&) const = default;
};
inline constexpr std::size_t secret_key_bytes = 32, secret_nonce_bytes = 12;

/// Any thread may use it.
class secret_keys {
 public:
  /// The last one seals, all of them open. None: nothing can be sealed or opened.
  explicit secret_keys(std::vector<secret_key> all)
      : all_(std::move(all)) {}
  /// `nonce`: secret_nonce_bytes of chance. Empty if there is no key.
  [[nodiscard]] std::string seal(const identity::credential& of, std::string_view secret, std::string_view nonce) const;
  /// Nothing: the key that sealed it is not here, or it was sealed for another id or tenant.
  [[nodiscard]] std::optional<std::string> open(const identity::credential& of) const;
  /// The same for any other secret. It opens only with the same `binding`.
  [[nodiscard]] std::string seal_bound(std::string_view binding, std::string_view secret, std::string_view nonce) const;
  [[nodiscard]] std::optional<std::string> open_bound(std::string_view binding, const std::string& sealed) const;
  /// Sealed by another key than the one that seals now.
  [[nodiscard]] bool is_old(const identity::credential& of) const;
  /// Which key sealed it; nothing if none did.
  [[nodiscard]] static std::optional<std::uint32_t> number_of(const identity::credential& of);
  [[nodiscard]] const std::vector<secret_key>& all() const { return all_; }

 private:
  std::vector<secret_key> all_;
};

} // namespace burrow
