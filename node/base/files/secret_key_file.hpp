// The file of secret_key_file: numbered keys that seal the secrets of tenants' keys. The same file lies on each node,
// and in no shard and no backup.
#pragma once

#include "actors/identity/secret_keys.hpp"
#include "cluster/base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// What `burrow cert ca` calls it. No node's key can have this name: those end in .key.
inline constexpr const char* secret_key_name = "secret-keys";

/// Lines like `1 = 64 hexadecimal digits`; those that begin with # are none. Errors: config_invalid, without the keys.
[[nodiscard]] result<std::vector<secret_key>> parse_secret_keys(std::string_view text);
/// The file named `path`. Errors: config_invalid, naming it.
[[nodiscard]] result<std::vector<secret_key>> read_secret_keys(const std::string& path);
[[nodiscard]] std::string text_of_secret_keys(const std::vector<secret_key>& keys);
/// The keys and a new one behind them, which seals from now on.
[[nodiscard]] std::vector<secret_key> with_new_key(std::vector<secret_key> keys, std::string chance);

} // namespace burrow
