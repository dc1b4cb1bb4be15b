#include "node/admin/identity/key_secrets.hpp"

#include "node/base/files/data_directory.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {

result<identity_changes::round> reseal(identity_changes table, const identity_store& known, std::uint16_t from) {
  const auto keys = known.keys();
  return table.change_keys(
      from, [&](const identity::credential& key) { return keys->is_old(key) && keys->open(key).has_value(); },
      [&](identity::credential& key) {
        key.sealed = keys->seal(key, *keys->open(key), random_bytes(secret_nonce_bytes));
        return true;
      });
}

std::size_t count_locked_secrets(const identity_store& known) {
  const auto keys = known.keys();
  // The number of the encryption key proves nothing, because a file that replaces a lost one starts again at 1.
  const auto credentials = known.read([](const identity::table& all) { return all.credentials(); });
  return static_cast<std::size_t>(
      std::ranges::count_if(credentials, [&](const auto& key) { return !key->sealed.empty() && !keys->open(*key); }));
}

std::vector<finding> secrets_locked(const identity_store& known) {
  const auto count = count_locked_secrets(known);
  if (count == 0) return {};
  return {{severity::warn, "secrets", fmt::format("{} keys", count),
           "their secrets are encrypted with a key that this node lacks; signed (SQS) requests that use them get 503",
           "use the same secret_key_file on every node, and keep all the keys that it ever contained; if it is lost, "
           "rotate the tenants' keys and delete the old ones"}};
}

std::size_t count_readable_secrets(const identity_store& known) {
  return known.read([](const identity::table& all) {
    return static_cast<std::size_t>(
        std::ranges::count_if(all.credentials(), [](const auto& key) { return secret_keys::number_of(*key) == 0U; }));
  });
}

std::vector<finding> secrets_readable(const identity_store& known) {
  const auto count = count_readable_secrets(known);
  if (count == 0) return {};
  return {{severity::warn, "secrets", fmt::format("{} keys", count),
           "their secrets can be read by anyone who has a disk or a backup",
           "run burrow cert secrets, set secret_key_file on every node, then run burrow key reseal"}};
}

} // namespace burrow
