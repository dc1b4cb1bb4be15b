// The part of a connection that speaks TLS: the same reads and writes, by way of OpenSSL.
#include "actors/gateway/server/connection/connection.hpp"

#include <boost/asio/redirect_error.hpp>

namespace burrow {

using waits = tls_session::waits;

io_task<void> connection::wait_for(waits what, error_code& ec) {
  if (what == waits::ended) {
    ec = net::error::eof;
  } else if (what == waits::broken) {
    ec = net::error::connection_reset;
  } else {
    const auto side = what == waits::input ? tcp_socket::wait_read : tcp_socket::wait_write;
    co_await socket_.async_wait(side, net::redirect_error(use_io_task, ec));
    if (closed_) ec = net::error::operation_aborted; // the session's descriptor may be another connection's by now
  }
}

/// Within the time for the head of a request, which nobody can send before.
io_task<bool> connection::shake_hands() {
  set_deadline(phase::handshake, limits::http_head_time_max);
  for (;;) {
    const auto now = tls_->shake_hands();
    if (now.for_what == waits::nothing) co_return true;
    error_code ec;
    co_await wait_for(now.for_what, ec);
    if (!ec) continue;
    home_.shared().metrics.refused(gateway_metrics::reason::handshake);
    // The client has sent its first request by now, if it was its certificate that is bad: leave() drops what came, or
    // it would see a reset in the place of the reason.
    if (now.for_what == waits::broken)
      tls_.reset();
    else
      broken_ = true;
    co_return false;
  }
}

io_task<std::size_t> connection::read_tls(net::mutable_buffer into, error_code& ec) {
  more_to_read_ = true; // a read returns one record, however many have arrived
  for (;;) {
    const auto now = tls_->read(into.data(), into.size());
    if (now.for_what == waits::nothing) co_return now.bytes;
    more_to_read_ = false;
    co_await wait_for(now.for_what, ec);
    if (ec) co_return 0;
  }
}

io_task<std::size_t> connection::write_tls(net::const_buffer from, error_code& ec) {
  for (;;) {
    const auto now = tls_->write(from.data(), from.size());
    if (now.for_what == waits::nothing) co_return now.bytes;
    co_await wait_for(now.for_what, ec);
    if (ec) co_return 0;
  }
}

} // namespace burrow
