#include "node/admin/identity/sns_keys.hpp"

#include "cluster/base/bytes.hpp"
#include "node/base/authority.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/node_process.hpp"

namespace burrow {
namespace {

constexpr std::string_view sns_key_prefix = "sns/key/", sns_key_binding = "burrow sns signing key";
/// The key is not rotated, and some validators check the dates of its certificate.
constexpr std::int64_t sns_certificate_day_s = 86'400, sns_certificate_days = 36'500;

/// The value in the registry.
struct stored_sns_key {
  std::string certificate, sealed_key;

  static stored_sns_key decode(std::string_view value) {
    byte_reader in(value);
    stored_sns_key out;
    out.certificate = in.sized();
    out.sealed_key = in.sized();
    return out;
  }
};

result<std::string> encode_sns_key(const certificate_pair& pair, const secret_keys& secrets) {
  const auto sealed = secrets.seal_bound(sns_key_binding, pair.key, random_bytes(secret_nonce_bytes));
  if (sealed.empty()) return error{errc::unavailable, "this node has no secret key"};
  std::string value;
  byte_writer out(value);
  out.sized(pair.certificate);
  out.sized(sealed);
  return value;
}

loaded_sns_keys open_sns_keys(const registry_items& items, const secret_keys& secrets) {
  loaded_sns_keys out;
  for (const auto& item : items) {
    auto stored = stored_sns_key::decode(item.second);
    if (const auto key = secrets.open_bound(sns_key_binding, stored.sealed_key); key && !out.signer)
      out.signer = webhooks::sns_signer::open(*key, stored.certificate);
    out.certificates[webhooks::sns_certificate_id(stored.certificate)] = stored.certificate;
  }
  return out;
}

} // namespace

result<loaded_sns_keys> load_sns_keys(caf::actor_system& system, const metadata_reach& shard,
                                      const secret_keys& secrets, bool generates) {
  auto items = read_registry(system, shard, {std::string{sns_key_prefix}});
  if (!items) return items.error();
  if (auto loaded = open_sns_keys(*items, secrets); loaded.signer || !generates) return loaded;
  const std::int64_t now_s = read_clocks().wall.ms / 1000;
  const auto pair = make_signing_certificate(
      "Burrow SNS", {now_s - sns_certificate_day_s, now_s + sns_certificate_days * sns_certificate_day_s});
  if (!pair) return pair.error();
  auto value = encode_sns_key(*pair, secrets);
  if (!value) return value.error();
  // Nodes that race choose the same name, and all of them then read the winner's key.
  const auto name = std::string{sns_key_prefix} + std::to_string(items->size());
  if (const auto put = replace_in_registry(system, shard, name, {}, std::move(*value));
      !put && put.code() != errc::etag_mismatch)
    return put.error();
  items = read_registry(system, shard, {std::string{sns_key_prefix}});
  if (!items) return items.error();
  return open_sns_keys(*items, secrets);
}

result<std::size_t> reseal_sns_keys(caf::actor_system& system, const metadata_reach& shard,
                                    const secret_keys& secrets) {
  const auto items = read_registry(system, shard, {std::string{sns_key_prefix}});
  if (!items) return items.error();
  std::size_t changed = 0;
  for (const auto& [name, before] : *items) {
    const auto stored = stored_sns_key::decode(before);
    const auto key = secrets.open_bound(sns_key_binding, stored.sealed_key);
    if (!key || byte_reader(stored.sealed_key).varint() == secrets.all().back().number) continue;
    auto after = encode_sns_key({stored.certificate, *key}, secrets);
    if (!after) return after.error();
    if (const auto put = replace_in_registry(system, shard, name, before, std::move(*after)); !put) return put.error();
    ++changed;
  }
  return changed;
}

} // namespace burrow
