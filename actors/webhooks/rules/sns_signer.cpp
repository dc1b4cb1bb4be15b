#include "actors/webhooks/rules/sns_signer.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/hex.hpp"
#include "actors/transport/tls/openssl_ptr.hpp"
#include "cluster/base/assert.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <array>

namespace burrow::webhooks {

std::string sns_certificate_id(std::string_view certificate_pem) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  const int hashed =
      EVP_Digest(certificate_pem.data(), certificate_pem.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  BURROW_ASSERT(hashed == 1);
  std::string id;
  append_hex(id, std::span<const unsigned char>{digest}.first(16));
  return id;
}

std::optional<sns_signer> sns_signer::open(std::string_view key_pem, std::string_view certificate_pem) {
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  const bio_ptr text{BIO_new_mem_buf(key_pem.data(), static_cast<int>(key_pem.size()))};
  sns_signer out;
  out.key_ = key_ptr{text ? PEM_read_bio_PrivateKey(text.get(), nullptr, no_passphrase, nullptr) : nullptr};
  ERR_clear_error();
  if (!out.key_) return std::nullopt;
  out.certificate_id_ = sns_certificate_id(certificate_pem);
  return out;
}

std::string sns_signer::sign(std::string_view text, bool uses_sha256) const {
  const std::unique_ptr<EVP_MD_CTX, freed_by<EVP_MD_CTX_free>> context{EVP_MD_CTX_new()};
  std::string signature(static_cast<std::size_t>(EVP_PKEY_get_size(key_.get())), '\0');
  std::size_t size = signature.size();
  const EVP_MD* const digest = uses_sha256 ? EVP_sha256() : EVP_sha1();
  if (!context || EVP_DigestSignInit(context.get(), nullptr, digest, nullptr, key_.get()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     reinterpret_cast<const unsigned char*>(text.data()), text.size()) != 1) {
    ERR_clear_error();
    return {};
  }
  std::string encoded;
  base64_append(encoded, std::string_view{signature}.substr(0, size));
  return encoded;
}

} // namespace burrow::webhooks
