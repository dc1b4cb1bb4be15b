#include "actors/webhooks/rules/sns_signer.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/hex.hpp"
#include "actors/transport/tls/openssl_ptr.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/replica/state/recent_values.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <array>
#include <mutex>

namespace burrow::webhooks {
namespace {

/// Empty if OpenSSL refuses.
std::string openssl_digest(std::string_view text, const EVP_MD* algorithm) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), digest.data(), &size, algorithm, nullptr) != 1) return {};
  return {digest.begin(), digest.begin() + size};
}

/// In Base64. Empty if OpenSSL refuses.
std::string sign_digest(EVP_PKEY* key, std::string_view digest, const EVP_MD* algorithm) {
  const std::unique_ptr<EVP_PKEY_CTX, freed_by<EVP_PKEY_CTX_free>> context{EVP_PKEY_CTX_new(key, nullptr)};
  std::string signature(static_cast<std::size_t>(EVP_PKEY_get_size(key)), '\0');
  std::size_t size = signature.size();
  if (!context || EVP_PKEY_sign_init(context.get()) != 1 ||
      EVP_PKEY_CTX_set_signature_md(context.get(), algorithm) != 1 ||
      EVP_PKEY_sign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                    reinterpret_cast<const unsigned char*>(digest.data()), digest.size()) != 1)
    return {};
  std::string encoded;
  base64_append(encoded, std::string_view{signature}.substr(0, size));
  return encoded;
}

} // namespace

/// All URLs of a topic get the same signed text. A signature depends only on the digest, whose length identifies its
/// algorithm. This holds about 5000 of them, because the subscriptions do not deliver in step.
struct sns_signer::recent_signatures {
  struct stripe {
    std::mutex mutex; ///< held while signing, so that another sender of the same text waits instead of signing too
    recent_values by_digest{std::size_t{32} << 10U};
  };
  std::array<stripe, 64> stripes;
};

std::string sns_certificate_id(std::string_view certificate_pem) {
  const auto digest = openssl_digest(certificate_pem, EVP_sha256());
  BURROW_ASSERT(!digest.empty());
  std::string id;
  append_hex(id, std::span{reinterpret_cast<const unsigned char*>(digest.data()), digest.size()}.first(16));
  return id;
}

std::optional<sns_signer> sns_signer::open(std::string_view key_pem, std::string_view certificate_pem) {
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  const bio_ptr text{BIO_new_mem_buf(key_pem.data(), static_cast<int>(key_pem.size()))};
  sns_signer out;
  out.key_ = key_ptr{text ? PEM_read_bio_PrivateKey(text.get(), nullptr, no_passphrase, nullptr) : nullptr};
  ERR_clear_error();
  if (!out.key_) return std::nullopt;
  out.recent_ = std::make_shared<recent_signatures>();
  out.certificate_id_ = sns_certificate_id(certificate_pem);
  return out;
}

std::string sns_signer::sign(std::string_view text, bool uses_sha256) const {
  const EVP_MD* const algorithm = uses_sha256 ? EVP_sha256() : EVP_sha1();
  const auto digest = openssl_digest(text, algorithm);
  std::string signature;
  if (!digest.empty()) {
    auto& stripe = recent_->stripes.at(static_cast<unsigned char>(digest.front()) % recent_->stripes.size());
    const std::scoped_lock lock{stripe.mutex};
    if (const auto known = stripe.by_digest.find(digest)) return std::string{known->value_or("")};
    signature = sign_digest(key_.get(), digest, algorithm);
    if (!signature.empty()) stripe.by_digest.put(digest, signature);
  }
  if (signature.empty()) ERR_clear_error();
  return signature;
}

} // namespace burrow::webhooks
