// Opens the connections of the control transport in both directions, TLS handshake included, on a thread of its own.
//
// CAF gets only connections that are ready. Its own connect blocks all others, and its TLS module spins while a
// handshake waits for the peer, loads the certificates for each connection on the thread that carries the heartbeats,
// and never closes a connection that says nothing.
#pragma once

#include "actors/transport/asio.hpp"
#include "actors/transport/listener.hpp"
#include "actors/transport/tls/openssl_ptr.hpp"
#include "actors/transport/tls/shared_tls_context.hpp"
#include "cluster/base/result.hpp"

#include <openssl/ssl.h>

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace burrow {

class cluster_metrics;

namespace transport {

using ssl_ptr = std::unique_ptr<SSL, freed_by<SSL_free>>;

/// A non-blocking socket that its receiver must close.
struct ready_socket {
  int descriptor = -1;
  ssl_ptr tls; ///< its handshake is complete; null without TLS
};

class control_sockets {
 public:
  /// Called on the thread of the sockets; the context of an error is the reason, for an operator.
  using receiver = std::function<void(result<ready_socket>)>;

  /// `tls`: null for plain connections.
  control_sockets(std::shared_ptr<const shared_tls_context> tls, std::shared_ptr<cluster_metrics> metrics);
  ~control_sockets();
  control_sockets(const control_sockets&) = delete;
  control_sockets& operator=(const control_sockets&) = delete;

  /// Errors: config_invalid.
  [[nodiscard]] result<void> listen(const std::string& address, std::uint16_t port);
  [[nodiscard]] std::uint16_t port() const { return listener_.port(); }
  /// Starts the thread, and accepts connections.
  void start(receiver accepted);
  /// Uses the first of these numeric addresses that accepts a connection. Any thread.
  void dial(std::vector<std::string> addresses, std::uint16_t port, receiver done);
  /// Why a peer may have closed a connection that was ready here. In TLS 1.3 the side that dials completes its
  /// handshake before the peer has checked its certificate. Any thread.
  [[nodiscard]] std::string explain_early_close() const;
  /// No receiver is called after it has returned.
  void stop();

 private:
  class opening;
  void accept(tcp_socket socket);

  std::shared_ptr<const shared_tls_context> tls_;
  std::shared_ptr<cluster_metrics> metrics_;
  net::io_context io_{1};
  listener listener_;
  receiver accepted_;
  std::list<std::weak_ptr<opening>> incoming_; ///< in their handshake, oldest first
  std::thread thread_;
};

} // namespace transport
} // namespace burrow
