#include "node/offline/targets/backup_keys.hpp"

#include "actors/common/text_file.hpp"
#include "actors/text/hmac.hpp"
#include "node/base/files/secret_key_file.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

namespace burrow {
namespace {

constexpr std::string_view object_binding = "burrow backup object";

/// Each use gets a key of its own, so the same file may also serve as secret_key_file.
std::string derive_key(std::string_view key, std::string_view purpose) {
  const auto derived = hmac_sha256(key).of(purpose);
  return {derived.begin(), derived.end()};
}

struct backup_key {
  explicit backup_key(std::string_view bytes)
      : sealer({secret_key{1, derive_key(bytes, "burrow backup encryption")}})
      , nonces(derive_key(bytes, "burrow backup nonce")) {
    const auto digest = hmac_sha256(bytes).of("burrow backup key id");
    id = fmt::format("{:02x}", fmt::join(std::span(digest).first(8), ""));
  }

  secret_keys sealer;
  hmac_sha256 nonces;
  std::string id;
};

class key_file_cipher final : public backup::object_cipher {
 public:
  explicit key_file_cipher(const std::vector<secret_key>& keys) {
    for (const auto& key : keys) keys_.emplace_back(key.bytes);
  }

  [[nodiscard]] std::string key_id() const override { return keys_.back().id; }

  /// The nonce is a MAC of the plaintext, so only equal objects share one.
  [[nodiscard]] std::string encrypt(std::string_view bytes) const override {
    const auto mac = keys_.back().nonces.of(bytes);
    return keys_.back().sealer.seal_bound(object_binding, bytes,
                                          {reinterpret_cast<const char*>(mac.data()), secret_nonce_bytes});
  }

  [[nodiscard]] result<std::string> decrypt(const std::string& id, const std::string& bytes) const override {
    const auto key = std::ranges::find(keys_, id, &backup_key::id);
    if (key == keys_.end()) return errc::config_invalid;
    auto plain = key->sealer.open_bound(object_binding, bytes);
    if (!plain) return errc::corrupt;
    return std::move(*plain);
  }

 private:
  std::vector<backup_key> keys_;
};

} // namespace

result<std::shared_ptr<const backup::object_cipher>> read_backup_keys(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text) return error{errc::config_invalid, text.error().context};
  // The output of `openssl rand -hex 32` is a file with one key.
  const auto trimmed = boost::trim_copy(*text);
  const auto keys = parse_secret_keys(trimmed.size() == 2 * secret_key_bytes ? "1 = " + trimmed : *text);
  if (!keys) return error{errc::config_invalid, path + ": " + keys.error().context};
  return std::shared_ptr<const backup::object_cipher>(std::make_shared<key_file_cipher>(*keys));
}

} // namespace burrow
