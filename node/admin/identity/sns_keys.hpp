// The keys that sign SNS messages to URLs, as the registry of shard 0 stores them. There is one, unless a node was
// unable to decrypt it and has added another. The functions block, so no actor may call them.
#pragma once

#include "actors/webhooks/rules/sns_signer.hpp"
#include "actors/identity/identity_changes.hpp"
#include "actors/identity/secret_keys.hpp"

#include <map>

namespace burrow {

struct loaded_sns_keys {
  std::map<std::string, std::string, std::less<>> certificates; ///< by id
  std::optional<webhooks::sns_signer> signer;                   ///< the first key that can be decrypted
};

/// With `generates`, it adds a key if it can decrypt none. Errors: those of shard 0; unavailable.
[[nodiscard]] result<loaded_sns_keys> load_sns_keys(caf::actor_system& system, const metadata_reach& shard,
                                                    const secret_keys& secrets, bool generates);
/// Encrypts them with the newest secret key. Returns how many have changed.
[[nodiscard]] result<std::size_t> reseal_sns_keys(caf::actor_system& system, const metadata_reach& shard,
                                                  const secret_keys& secrets);

} // namespace burrow
