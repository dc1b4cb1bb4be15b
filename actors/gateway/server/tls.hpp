// TLS of the HTTP listeners. OpenSSL works on the socket itself, so what a connection asks of its socket (is there
// input, what has the client taken) stays true.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/transport/tls/certificate_reload.hpp"
#include "cluster/base/result.hpp"

#include <openssl/ssl.h>

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

namespace burrow {

/// Paths of PEM files. The certificate may be followed by those between it and its CA.
struct tls_files {
  std::string certificate, key;
  std::string client_ca;  ///< who signs certificates of clients; empty: none is asked for
  std::string cluster_ca; ///< who signs those of nodes, and so may sign none of clients
  std::string ciphers{};  ///< not a file: the setting tls.ciphers
};

/// What clients are shown. A pair of files that is wrong is not used: the one before goes on.
class tls_identity {
 public:
  /// Errors: config_invalid, naming the file and what is wrong with it.
  [[nodiscard]] static result<std::shared_ptr<tls_identity>> open(tls_files files);

  /// For a new connection. Any thread.
  [[nodiscard]] std::shared_ptr<SSL_CTX> context() const;
  /// Reads the files anew if they have changed. True: they are in use from now on. Errors: as open(), once a change.
  [[nodiscard]] result<bool> refresh();
  /// Whether SIGHUP asks for a refresh() now. Any thread.
  [[nodiscard]] bool is_reload_requested() const { return reload_.is_requested(); }
  /// When the certificate expires, in seconds since 1970.
  [[nodiscard]] std::int64_t expires_s() const;

 private:
  explicit tls_identity(tls_files files)
      : files_(std::move(files))
      , reload_({files_.certificate, files_.key, files_.client_ca, files_.cluster_ca}) {}
  result<void> load();

  const tls_files files_;
  certificate_reload reload_;
  mutable std::mutex mutex_;
  std::shared_ptr<SSL_CTX> context_;
  std::int64_t expires_s_ = 0;
};

/// One connection's. Never waits: says for what its caller has to.
class tls_session {
 public:
  enum class waits : std::uint8_t { nothing, input, output, ended, broken };
  struct step {
    std::size_t bytes = 0;
    waits for_what = waits::nothing;
  };

  tls_session(const std::shared_ptr<SSL_CTX>& context, int socket);

  [[nodiscard]] step shake_hands();
  [[nodiscard]] step read(void* into, std::size_t size);
  [[nodiscard]] step write(const void* from, std::size_t size);
  /// Whose certificate the handshake found good; null: the client showed none.
  [[nodiscard]] const client_certificate* client() const { return client_ ? &*client_ : nullptr; }
  /// Tells the client that nothing more comes; what it says to that is not waited for.
  void end();
  /// Decrypted, and not read yet.
  [[nodiscard]] bool has_input() const { return SSL_pending(session_.get()) > 0; }

 private:
  [[nodiscard]] step outcome(int code, std::size_t bytes) const;

  std::unique_ptr<SSL, decltype(&::SSL_free)> session_;
  std::optional<client_certificate> client_;
};

} // namespace burrow
