#include "actors/transport/control/control_sockets.hpp"

#include "actors/common/cluster_metrics.hpp"
#include "actors/common/thread_name.hpp"
#include "actors/transport/control/control_limits.hpp"
#include "actors/transport/tcp.hpp"
#include "actors/transport/tls/socket_bio.hpp"
#include "cluster/base/assert.hpp"

#include <openssl/err.h>
#include <openssl/x509.h>

#include <utility>

namespace burrow::transport {

/// A connection until it is ready or has failed. Its pending operations own it.
class control_sockets::opening : public std::enable_shared_from_this<opening> {
 public:
  enum class side : std::uint8_t { client, server };

  opening(control_sockets& home, tcp_socket socket, receiver done)
      : home_(home)
      , socket_(std::move(socket))
      , deadline_(home.io_)
      , done_(std::move(done)) {}

  void connect(std::vector<std::string> addresses, std::uint16_t port) {
    BURROW_ASSERT(!addresses.empty());
    error_code failure;
    const net::ip::tcp::endpoint endpoint{net::ip::make_address(addresses.front(), failure), port};
    if (failure) return fail("its address is invalid");
    addresses.erase(addresses.begin());
    close_after(limits::control_connect_time_max);
    socket_.async_connect(endpoint, [self = shared_from_this(), others = std::move(addresses), port](error_code ec) {
      if (!ec && self->socket_.is_open()) return self->secure(side::client);
      const bool timed_out = !self->socket_.is_open();
      self->close();
      if (!others.empty()) return self->connect(others, port);
      self->fail(timed_out ? "cannot connect: timed out" : "cannot connect: " + ec.message());
    });
  }

  void secure(side as) {
    error_code failure;
    socket_.non_blocking(true, failure);
    if (failure) return finish(handshake_outcome::failed, failure.message());
    tune_socket(socket_.native_handle());
    if (!home_.tls_) return finish(handshake_outcome::completed);
    tls_.reset(SSL_new(home_.tls_->get().get()));
    if (!tls_) return finish(handshake_outcome::failed, "cannot create a TLS session");
    auto* const bio = socket_bio(socket_.native_handle());
    SSL_set_bio(tls_.get(), bio, bio);
    if (as == side::client)
      SSL_set_connect_state(tls_.get());
    else
      SSL_set_accept_state(tls_.get());
    close_after(limits::control_handshake_time_max);
    continue_handshake();
  }

  /// Makes the pending operation fail.
  void close() {
    error_code ignored;
    socket_.close(ignored);
  }

 private:
  void close_after(duration time) {
    deadline_.expires_after(time);
    deadline_.async_wait([weak = weak_from_this()](error_code) {
      // The deadline may have been moved after it had expired, which cancels nothing.
      const auto self = weak.lock();
      if (self && self->deadline_.expiry() <= steady_clock::now()) self->close();
    });
  }

  void continue_handshake() {
    if (!socket_.is_open()) return finish(handshake_outcome::timed_out, "the TLS handshake timed out");
    ERR_clear_error();
    const int state = SSL_get_error(tls_.get(), SSL_do_handshake(tls_.get()));
    if (state == SSL_ERROR_NONE) return finish(handshake_outcome::completed);
    if (state != SSL_ERROR_WANT_READ && state != SSL_ERROR_WANT_WRITE)
      return finish(handshake_outcome::failed, tls_failure());
    socket_.async_wait(state == SSL_ERROR_WANT_READ ? tcp_socket::wait_read : tcp_socket::wait_write,
                       [self = shared_from_this()](error_code) { self->continue_handshake(); });
  }

  [[nodiscard]] std::string tls_failure() const {
    if (const auto verdict = SSL_get_verify_result(tls_.get()); verdict != X509_V_OK)
      return std::string("its certificate was rejected: ") + X509_verify_cert_error_string(verdict);
    const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
    return std::string("the TLS handshake failed: ") + (reason != nullptr ? reason : "the connection was closed");
  }

  void fail(std::string reason) { done_(error{errc::unavailable, std::move(reason)}); }

  void finish(handshake_outcome outcome, std::string reason = {}) {
    home_.metrics_->handshake(outcome);
    if (outcome != handshake_outcome::completed) return fail(std::move(reason));
    done_(ready_socket{socket_.release(), std::move(tls_)});
  }

  control_sockets& home_;
  tcp_socket socket_;
  steady_timer deadline_;
  ssl_ptr tls_;
  receiver done_;
};

control_sockets::control_sockets(std::shared_ptr<const shared_tls_context> tls,
                                 std::shared_ptr<cluster_metrics> metrics)
    : tls_(std::move(tls))
    , metrics_(std::move(metrics))
    , listener_(io_, [this](tcp_socket socket) { accept(std::move(socket)); }) {}

control_sockets::~control_sockets() { stop(); }

result<void> control_sockets::listen(const std::string& address, std::uint16_t port) {
  return listener_.open(address, port);
}

void control_sockets::start(receiver accepted) {
  accepted_ = std::move(accepted);
  listener_.accept();
  thread_ = std::thread([this] {
    name_thread("control");
    io_.run();
  });
}

void control_sockets::dial(std::vector<std::string> addresses, std::uint16_t port, receiver done) {
  net::post(io_, [this, all = std::move(addresses), port, then = std::move(done)] {
    std::make_shared<opening>(*this, tcp_socket(io_), then)->connect(all, port);
  });
}

std::string control_sockets::explain_early_close() const {
  if (!tls_) return "it closed the connection during the handshake";
  const auto context = tls_->get();
  const auto* const own = SSL_CTX_get0_certificate(context.get());
  if (own != nullptr && X509_cmp_current_time(X509_get0_notAfter(own)) < 0)
    return "this node's certificate has expired";
  return "it closed the connection during the handshake, perhaps because it rejects this node's certificate";
}

void control_sockets::stop() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
  listener_.close();
  accepted_ = nullptr;
}

void control_sockets::accept(tcp_socket socket) {
  std::erase_if(incoming_, [](const auto& one) { return one.expired(); });
  // The oldest gives way, so that connections that say nothing cannot keep a peer out.
  if (incoming_.size() >= limits::control_handshakes_max) {
    incoming_.front().lock()->close();
    incoming_.pop_front();
  }
  const auto connection = std::make_shared<opening>(*this, std::move(socket), accepted_);
  incoming_.push_back(connection);
  connection->secure(opening::side::server);
}

} // namespace burrow::transport
