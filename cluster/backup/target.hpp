// Where backups are stored: named objects that are written whole and never changed.
#pragma once

#include "cluster/base/result.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace burrow::backup {

/// The size of each object, by name.
using listing = std::map<std::string, std::uint64_t, std::less<>>;

/// No object is larger. A manifest of this size describes terabytes.
inline constexpr std::size_t object_bytes_max = std::size_t{64} << 20;

/// Encrypts the objects of a backup. Manifests stay readable and describe the encrypted bytes, so that listing,
/// checking and pruning need no key.
class object_cipher {
 public:
  virtual ~object_cipher() = default;
  /// Names the key that encrypt() uses, without revealing it.
  [[nodiscard]] virtual std::string key_id() const = 0;
  /// Equal input gives equal output, so that a damaged object can be written again under its name.
  [[nodiscard]] virtual std::string encrypt(std::string_view bytes) const = 0;
  /// Errors: config_invalid if it lacks that key, corrupt.
  [[nodiscard]] virtual result<std::string> decrypt(const std::string& id, const std::string& bytes) const = 0;
};

/// Errors: io_failed, no_space, config_invalid. A put or remove that failed may still have taken effect.
class target {
 public:
  virtual ~target() = default;
  /// Stores the object durably, whole or not at all.
  [[nodiscard]] virtual result<void> put(const std::string& name, std::string_view bytes) = 0;
  /// A missing object is the error `corrupt`.
  [[nodiscard]] virtual result<std::string> get(const std::string& name) = 0;
  [[nodiscard]] virtual result<listing> list() = 0;
  /// A missing object is not an error.
  [[nodiscard]] virtual result<void> remove(const std::string& name) = 0;

  /// For those who write and read backups here; put() and get() do not use it. Null means no encryption.
  std::shared_ptr<const object_cipher> cipher;
};

} // namespace burrow::backup
