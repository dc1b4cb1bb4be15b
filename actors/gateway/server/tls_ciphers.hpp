// The TLS 1.2 cipher suites of the HTTPS listeners. All suites of TLS 1.3 have forward secrecy and AEAD.
#pragma once

#include <string>

struct ssl_ctx_st; // SSL_CTX of OpenSSL

namespace burrow {

/// `list` is in OpenSSL's format, most preferred first. If it is empty, the system's suites are used, and those with
/// forward secrecy and AEAD come first. False if the list selects no suite.
[[nodiscard]] bool set_tls_ciphers(ssl_ctx_st* context, const std::string& list);
/// Whether set_tls_ciphers() accepts the list.
[[nodiscard]] bool is_tls_cipher_list(const std::string& list);

} // namespace burrow
