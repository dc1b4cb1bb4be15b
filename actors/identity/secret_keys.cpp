#include "actors/identity/secret_keys.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/bytes.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <memory>

namespace burrow {
namespace {

constexpr std::size_t tag_bytes = 16;

struct cipher_free {
  void operator()(EVP_CIPHER_CTX* c) const { EVP_CIPHER_CTX_free(c); }
};
using cipher_context = std::unique_ptr<EVP_CIPHER_CTX, cipher_free>;

/// Looked up once: that costs more than a short text does.
const EVP_CIPHER* aes_256_gcm() {
  static const EVP_CIPHER* const found = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  BURROW_ASSERT(found != nullptr);
  return found;
}

const unsigned char* octets(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

/// What a sealed secret is bound to, and does not carry.
std::string bound_to(const identity::credential& of) {
  std::string out;
  byte_writer to{out};
  to.sized("burrow secret");
  to.sized(of.id);
  to.varint(of.tenant);
  return out;
}

/// Number of its key, nonce, what is encrypted, tag.
struct sealed_parts {
  std::uint32_t number = 0;
  std::string_view nonce, text, tag;
};
std::optional<sealed_parts> parts_of(const std::string& sealed) {
  byte_reader from{sealed};
  const auto number = from.varint();
  const std::string_view rest = from.ok() ? from.rest() : std::string_view{};
  if (number > UINT32_MAX || rest.size() <= secret_nonce_bytes + tag_bytes) return std::nullopt;
  return sealed_parts{static_cast<std::uint32_t>(number), rest.substr(0, secret_nonce_bytes),
                      rest.substr(secret_nonce_bytes, rest.size() - secret_nonce_bytes - tag_bytes),
                      rest.substr(rest.size() - tag_bytes)};
}

} // namespace

std::string secret_keys::seal(const identity::credential& of, std::string_view secret, std::string_view nonce) const {
  return seal_bound(bound_to(of), secret, nonce);
}

std::optional<std::string> secret_keys::open(const identity::credential& of) const {
  return open_bound(bound_to(of), of.sealed);
}

std::string secret_keys::seal_bound(std::string_view binding, std::string_view secret, std::string_view nonce) const {
  BURROW_ASSERT(nonce.size() == secret_nonce_bytes && !secret.empty());
  if (all_.empty()) return {};
  const auto& key = all_.back();
  std::string text(secret.size(), '\0'), tag(tag_bytes, '\0');
  const cipher_context made{EVP_CIPHER_CTX_new()};
  int size = 0;
  auto* const to = reinterpret_cast<unsigned char*>(text.data());
  const bool ok =
      made && EVP_EncryptInit_ex2(made.get(), aes_256_gcm(), octets(key.bytes), octets(nonce), nullptr) == 1 &&
      EVP_EncryptUpdate(made.get(), nullptr, &size, octets(binding), static_cast<int>(binding.size())) == 1 &&
      EVP_EncryptUpdate(made.get(), to, &size, octets(secret), static_cast<int>(secret.size())) == 1 &&
      EVP_EncryptFinal_ex(made.get(), to + size, &size) == 1 &&
      EVP_CIPHER_CTX_ctrl(made.get(), EVP_CTRL_AEAD_GET_TAG, static_cast<int>(tag_bytes), tag.data()) == 1;
  BURROW_ASSERT(ok);
  std::string out;
  byte_writer into{out};
  into.varint(key.number);
  return out.append(nonce).append(text).append(tag);
}

std::optional<std::string> secret_keys::open_bound(std::string_view binding, const std::string& sealed) const {
  const auto parts = parts_of(sealed);
  if (!parts) return std::nullopt;
  const auto key = std::ranges::find(all_, parts->number, &secret_key::number);
  if (key == all_.end()) return std::nullopt;
  std::string out(parts->text.size(), '\0'), tag(parts->tag);
  const cipher_context made{EVP_CIPHER_CTX_new()};
  int size = 0;
  auto* const to = reinterpret_cast<unsigned char*>(out.data());
  const bool ok =
      made && EVP_DecryptInit_ex2(made.get(), aes_256_gcm(), octets(key->bytes), octets(parts->nonce), nullptr) == 1 &&
      EVP_DecryptUpdate(made.get(), nullptr, &size, octets(binding), static_cast<int>(binding.size())) == 1 &&
      EVP_DecryptUpdate(made.get(), to, &size, octets(parts->text), static_cast<int>(parts->text.size())) == 1 &&
      EVP_CIPHER_CTX_ctrl(made.get(), EVP_CTRL_AEAD_SET_TAG, static_cast<int>(tag_bytes), tag.data()) == 1 &&
      EVP_DecryptFinal_ex(made.get(), to + size, &size) == 1;
  return ok ? std::optional(std::move(out)) : std::nullopt;
}

std::optional<std::uint32_t> secret_keys::number_of(const identity::credential& of) {
  const auto parts = parts_of(of.sealed);
  return parts ? std::optional(parts->number) : std::nullopt;
}

bool secret_keys::is_old(const identity::credential& of) const {
  const auto number = number_of(of);
  return number && !all_.empty() && *number != all_.back().number;
}

} // namespace burrow
