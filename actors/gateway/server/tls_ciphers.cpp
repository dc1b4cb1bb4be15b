#include "actors/gateway/server/tls_ciphers.hpp"

#include "actors/transport/tls/openssl_ptr.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace burrow {
namespace {

/// The context's TLS 1.2 suites, reordered. Empty if it has none.
std::string strong_ciphers_first(const SSL_CTX* context) {
  std::string strong, others;
  const auto* const all = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(all); ++i) {
    const auto* const cipher = sk_SSL_CIPHER_value(all, i);
    const int exchange = SSL_CIPHER_get_kx_nid(cipher);
    if (exchange == NID_kx_any) continue; // TLS 1.3
    const bool is_strong = (exchange == NID_kx_ecdhe || exchange == NID_kx_dhe) && SSL_CIPHER_is_aead(cipher) == 1;
    (is_strong ? strong : others).append(SSL_CIPHER_get_name(cipher)).append(":");
  }
  return strong + others;
}

} // namespace

bool set_tls_ciphers(SSL_CTX* context, const std::string& list) {
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
  const auto chosen = list.empty() ? strong_ciphers_first(context) : list;
  const bool accepted = chosen.empty() || SSL_CTX_set_cipher_list(context, chosen.c_str()) == 1;
  ERR_clear_error();
  return accepted;
}

bool is_tls_cipher_list(const std::string& list) {
  if (list.empty()) return true;
  const std::unique_ptr<SSL_CTX, freed_by<SSL_CTX_free>> context{SSL_CTX_new(TLS_server_method())};
  return context != nullptr && set_tls_ciphers(context.get(), list);
}

} // namespace burrow
