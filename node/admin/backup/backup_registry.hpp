// Reads and writes the backups' keys in shard 0's registry (cluster/backup/registry.hpp). Blocks its caller.
#pragma once

#include "cluster/backup/registry.hpp"

namespace burrow {

class shard_client;

class backup_registry {
 public:
  /// A key that is absent has the empty value.
  using values = std::map<std::string, std::string>;

  explicit backup_registry(const shard_client& shards)
      : shards_(shards) {}

  /// Error: unavailable.
  [[nodiscard]] result<values> read() const;
  /// With `expected`, only if that is the current value. Errors: etag_mismatch; unavailable, when it may have been
  /// done.
  [[nodiscard]] result<void> write(const std::string& key, std::string value,
                                   std::optional<std::string_view> expected = {}) const;

 private:
  const shard_client& shards_;
};

} // namespace burrow
