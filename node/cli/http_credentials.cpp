#include "node/cli/http_credentials.hpp"

#include "node/base/text.hpp"

#include <fmt/format.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace burrow {
namespace {

error no_pem_certificate(const std::string& file) {
  return {errc::config_invalid, fmt::format("cannot read a PEM certificate from {}", one_line(file, 200))};
}

} // namespace

result<http_credentials> http_credentials::load(const std::string& ca) {
  http_credentials credentials;
  credentials.loaded_.reset(SSL_CTX_new(TLS_client_method()), ::SSL_CTX_free);
  auto* const context = credentials.loaded_.get();
  if (context == nullptr) return error{errc::config_invalid, "cannot initialize OpenSSL"};
  const int status = ca.empty() ? SSL_CTX_set_default_verify_paths(context)
                                : SSL_CTX_load_verify_locations(context, ca.c_str(), nullptr);
  ERR_clear_error();
  if (status != 1) return no_pem_certificate(ca);
  return credentials;
}

result<void> http_credentials::load_certificate(const std::string& file) {
  auto* const context = loaded_.get();
  const auto key_file = file.substr(0, file.ends_with(".pem") ? file.size() - 4 : file.size()) + ".key";
  // OpenSSL accepts a key of another type than the certificate's, and then presents no certificate.
  const auto load_key = [&](const std::string& path) {
    return SSL_CTX_use_PrivateKey_file(context, path.c_str(), SSL_FILETYPE_PEM) == 1 &&
           SSL_CTX_check_private_key(context) == 1;
  };
  const bool has_certificate = SSL_CTX_use_certificate_chain_file(context, file.c_str()) == 1;
  const bool has_key = has_certificate && (load_key(file) || load_key(key_file));
  ERR_clear_error();
  if (!has_certificate) return no_pem_certificate(file);
  if (!has_key) return error{errc::config_invalid, fmt::format("no matching private key in {} or {}", file, key_file)};
  return {};
}

bool http_credentials::apply(SSL_CTX* context, const std::string& host) const {
  auto* const checks = SSL_CTX_get0_param(context);
  X509_VERIFY_PARAM_set_flags(checks, X509_V_FLAG_PARTIAL_CHAIN); // a trusted CA may be an intermediate
  // libcurl checks the host, but would accept an IP address in the common name. This call has no effect for a name.
  X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str());
  // The verify store overrides any CAs that libcurl adds to the context.
  auto* const store = SSL_CTX_get_cert_store(loaded_.get());
  if (SSL_CTX_set1_verify_cert_store(context, store) != 1 || SSL_CTX_set1_chain_cert_store(context, store) != 1)
    return false;
  auto* const certificate = SSL_CTX_get0_certificate(loaded_.get());
  if (certificate == nullptr) return true;
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(loaded_.get(), &chain);
  return SSL_CTX_use_cert_and_key(context, certificate, SSL_CTX_get0_privatekey(loaded_.get()), chain, 1) == 1;
}

} // namespace burrow
