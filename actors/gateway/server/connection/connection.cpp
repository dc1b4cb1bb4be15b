#include "actors/gateway/server/connection/connection.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>

#include <sys/socket.h>

namespace burrow {

connection::connection(io_thread& home, tcp_socket socket, const listener_options& from,
                       const std::shared_ptr<SSL_CTX>& tls, bool overflow)
    : home_(home)
    , socket_(std::move(socket))
    , peer_{.listener = from, .is_overflow = overflow}
    , counted_(!overflow)
    , pipeline_(home, *this, peer_) {
  if (tls) tls_.emplace(tls, socket_.native_handle());
  set_deadline(phase::idle, home_.shared().options.idle_max); // a sweep may come before the first read
}

connection::~connection() {
  enter(phase::busy);
  home_.forget(this);
}

void connection::start() {
  const auto& options = home_.shared().options;
  error_code ec;
  socket_.set_option(net::ip::tcp::no_delay{true}, ec);
  socket_.non_blocking(true, ec);
  const auto from = socket_.remote_endpoint(ec);
  if (!ec) peer_.address = from.address().to_string();
  peer_.is_proxy = options.proxies.has(peer_.address);
  if (const auto at = socket_.local_endpoint(ec); !ec) {
    peer_.near = from.address().is_loopback() || from.address() == at.address();
    if (at.address().is_loopback())
      peer_.loopback = is_listener({at.address().to_string(), at.port(), peer_.listener.admin}, options.listeners);
  }
  net::co_spawn(
      socket_.get_executor(), [self = shared_from_this()]() -> io_task<void> { co_await self->run(); }, net::detached);
}

io_task<void> connection::run() {
  const auto self = shared_from_this(); // keeps the exchange alive, too, while its coroutines wait
  if (tls_) {
    const bool safe = co_await shake_hands();
    if (safe)
      peer_.certificate = tls_->client();
    else
      pipeline_.current().end_keep_alive();
  }
  co_await pipeline_.serve();
  co_await leave();
}

// ---- reading and writing ----------------------------------------------------------------------------------------

void connection::await_request() { set_deadline(phase::idle, home_.shared().options.idle_max + idle_grace); }

void connection::begin_headers() {
  if (phase_ == phase::idle) set_deadline(phase::head, limits::http_head_time_max);
}

void connection::begin_body() {
  body_until_ = std::chrono::steady_clock::now() + limits::http_body_time_max;
  set_deadline(phase::body, limits::http_body_pause_max);
}

void connection::end_request() {
  enter(phase::busy);
  claim_.reset(); // a client that sends another request has the last response, or does not wait for it
}

io_task<bool> connection::read_some() {
  const auto space = input_.make_room(phase_ == phase::body || phase_ == phase::leaving);
  space[0] = '\0'; // for has_input()
  const auto into = net::buffer(space.data(), space.size());
  error_code ec;
  std::size_t n = 0;
  if (tls_)
    n = co_await read_tls(into, ec);
  else
    n = co_await socket_.async_read_some(into, net::redirect_error(use_io_task, ec));
  if (ec) {
    ended_ = ec == net::error::eof;
    broken_ = !ended_ && ec != net::error::operation_aborted;
    co_return false;
  }
  input_.commit(n);
  if (!tls_) more_to_read_ = n == space.size();
  if (phase_ == phase::body) set_deadline(phase::body, limits::http_body_pause_max);
  co_return true;
}

std::size_t connection::read_available() {
  const auto space = input_.make_room(more_to_read_);
  if (closed_ || space.empty()) return 0;
  error_code ec;
  const auto n = tls_ ? tls_->read(space.data(), space.size()).bytes
                      : socket_.read_some(net::buffer(space.data(), space.size()), ec);
  input_.commit(n);
  more_to_read_ = tls_ ? n > 0 : n == space.size();
  return n;
}

io_task<bool> connection::write_all(std::array<net::const_buffer, 2> parts) {
  claim_.reset(); // from now on unsent bytes say nothing about an earlier response
  if (!is_taking()) taking_until_ = std::chrono::steady_clock::now() + home_.shared().options.unread_max;
  sent_ += parts[0].size() + parts[1].size();
  enter(phase::writing); // as long as the client keeps taking it, which the sweep looks after
  while (parts[0].size() + parts[1].size() > 0) {
    if (closed_) co_return false; // the descriptor that TLS writes to may be another connection's by now
    error_code ec;
    // Most answers fit the socket's buffer: no trip through the loop for them.
    std::size_t n = 0;
    if (tls_)
      n = co_await write_tls(parts[0].size() > 0 ? parts[0] : parts[1], ec);
    else // send() is cheaper than sendmsg()
      n = parts[1].size() == 0 ? socket_.write_some(parts[0], ec) : socket_.write_some(parts, ec);
    if (!tls_ && (ec == net::error::would_block || ec == net::error::try_again)) {
      ec = {};
      n = co_await socket_.async_write_some(parts, net::redirect_error(use_io_task, ec));
    }
    if (ec) {
      broken_ = true;
      co_return false;
    }
    written_ += n;
    for (auto& part : parts) {
      const auto step = std::min(n, part.size());
      part += step;
      n -= step;
    }
  }
  co_return true;
}

// ---- a client that disconnects ----------------------------------------------------------------------------------

void connection::watch_client(const client_call_ptr& waiting) {
  watching_ = true;
  socket_.async_wait(tcp_socket::wait_read, [this, self = shared_from_this(), waiting](error_code ec) {
    watching_ = false;
    if (!ec && waiting->resume) inspect_input(waiting);
  });
}

void connection::stop_watching() {
  error_code ec;
  if (watching_) socket_.cancel(ec);
  data_ahead_ = false;
}

/// If the input is the next request, the end of the connection may hide behind it: the sweep then looks for that.
/// A client that half-closes during a long poll counts as gone: its FIN looks like a disconnect, and an orphaned claim
/// is worse than a missing response.
void connection::inspect_input(const client_call_ptr& waiting) {
  if (tls_) { // a client's close_notify looks like a request until it is decrypted
    const auto space = input_.make_room(false);
    const auto step = space.empty() ? tls_session::step{} : tls_->read(space.data(), space.size());
    input_.commit(step.bytes);
    if (step.for_what == tls_session::waits::input) return watch_client(waiting);
    if (step.for_what == tls_session::waits::ended || step.for_what == tls_session::waits::broken)
      return pipeline_.calls().client_gone();
    data_ahead_ = true;
    return;
  }
  char byte = 0;
  const auto n = ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  if (n < 0 && errno == EAGAIN) return watch_client(waiting);
  if (n <= 0) return pipeline_.calls().client_gone();
  data_ahead_ = true;
}

int connection::tcp_state() {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return TCP_CLOSE;
  return info.tcpi_state;
}

} // namespace burrow
