// How a connection ends: by its deadlines, for want of room, or after its last answer; and whether that answer arrived.
#include "actors/gateway/server/connection/connection.hpp"

#include "cluster/base/limits.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace burrow {
namespace {

/// So much of what comes after the last answer is read and dropped, so that the client gets to see that answer.
constexpr std::size_t dropped_bytes_max = 32 * limits::mib;
constexpr duration dropped_time_max{2000}, unread_over_max{1000};
constexpr std::chrono::milliseconds taken_looked_every{100};
/// What may follow a response in the send queue: a FIN, which counts as one byte, and with TLS an alert.
constexpr int trailing_bytes_plain = 1, trailing_bytes_tls = 256;

/// For a connection whose request was not read, so it has no id. The length is that of the body below.
constexpr std::string_view no_room_response =
    "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\nRetry-After: 1\r\n"
    "Connection: close\r\nX-Request-Id: none\r\nX-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: sandbox; default-src 'none'\r\nContent-Length: 172\r\n\r\n"
    "{\"type\": \"/problems/overloaded\", \"title\": \"Node is short of resources\", \"status\": 503, "
    "\"detail\": \"Node has too many connections.\", \"request_id\": \"none\", \"retryable\": true}\n";

/// Whether the kernel holds bytes of the last response that it has not transmitted even once.
/// A missing acknowledgement proves nothing: a client may read a response and reset the connection before its kernel
/// acknowledges it. The count of unsent bytes stays valid after a reset.
bool has_unsent_bytes(tcp_socket& socket, bool is_tls) {
  int unsent = 0;
  if (::ioctl(socket.native_handle(), SIOCOUTQNSD, &unsent) != 0) return false;
  return unsent > (is_tls ? trailing_bytes_tls : trailing_bytes_plain);
}

} // namespace

void connection::enter(phase next) {
  const auto is_idle = [this](phase p) { return !peer_.is_overflow && (p == phase::idle || p == phase::leaving); };
  if (is_idle(next) && !is_idle(phase_)) home_.idle().splice(home_.idle().end(), place_);
  if (!is_idle(next) && is_idle(phase_)) place_.splice(place_.end(), home_.idle(), node_);
  phase_ = next;
}

void connection::set_deadline(phase now, duration from_now) {
  enter(now);
  deadline_ = std::chrono::steady_clock::now() + from_now;
  if (now == phase::body) deadline_ = std::min(deadline_, body_until_);
}

void connection::check(steady_time now) {
  if (!closed_ && pipeline_.current().is_revoked_stream()) return close();
  if (phase_ == phase::busy) {
    pipeline_.current().room().forget_idle_poll(now);
    if (data_ahead_ && pipeline_.calls().is_waiting() && !is_established()) pipeline_.calls().client_gone();
    if (pipeline_.calls().is_revoked_long_poll()) close();
    return;
  }
  if (closed_) return;
  if (is_taking() && !keeps_taking(now)) return cut();
  if (now < deadline_ || phase_ == phase::writing) return;
  if (phase_ == phase::leaving) {
    if (!is_taking()) close();
    return;
  }
  if (phase_ == phase::idle && has_input()) return;
  // What reads goes on: with a 408, or, where no request had begun, with the end of the connection.
  if (phase_ == phase::idle)
    pipeline_.current().end_keep_alive();
  else
    timed_out_ = true;
  error_code ec;
  socket_.cancel(ec);
}

bool connection::has_input() {
  char byte = 0;
  // What has been read and waits for its turn in the loop is no longer in the socket, but begins where read_some() put
  // a zero. Without this a request that is just coming in would look like an idle connection.
  return input_.has_uncommitted_bytes() || !input_.unread().empty() || (tls_ && tls_->has_input()) ||
         ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0;
}

/// By what the client's side acknowledges: the socket itself takes more only when a third of its buffer is free, which
/// is minutes of a slow reader's time.
bool connection::keeps_taking(steady_time now) {
  const auto& options = home_.shared().options;
  int left = 0;
  if (::ioctl(socket_.native_handle(), SIOCOUTQ, &left) != 0) return false;
  if (finished_ && left > 0) --left; // the end itself counts as a byte
  const auto taken = written_ - std::min(written_, static_cast<std::uint64_t>(left));
  const bool more = taken > taken_;
  taken_ = taken;
  if (more) taking_until_ = now + options.unread_max;
  if (more && phase_ == phase::idle) deadline_ = now + options.idle_max + idle_grace;
  if (!is_taking()) claim_.reset();
  if (more || !is_taking()) return true;
  // An account that holds more than its share has less time.
  const auto less =
      pipeline_.is_over_share() ? std::max(duration{0}, options.unread_max - unread_over_max) : duration{0};
  return now < taking_until_ - less;
}

void connection::track_claim(client_call_ptr claim, bool written) {
  if (!written)
    home_.unclaim(std::move(claim));
  else if (!closed_) // after a close the kernel goes on sending, and nobody can tell how far it gets
    claim_ = std::move(claim);
}

void connection::end() {
  error_code ec;
  closed_ = true;
  enter(phase::busy); // nobody else need close it
  socket_.close(ec);
  if (pipeline_.calls().is_waiting()) pipeline_.calls().client_gone();
}

void connection::close() {
  // The kernel may hold megabytes of events, which a revoked key must not get.
  if (!closed_ && pipeline_.current().is_revoked_stream() && has_unsent_bytes(socket_, tls_.has_value())) return cut();
  claim_.reset(); // the kernel still delivers what it has
  end();
}

int connection::release_socket() {
  error_code ec;
  const int released = socket_.release(ec);
  close();
  return released;
}

void connection::cut() {
  error_code ec;
  socket_.set_option(net::socket_base::linger{true, 0}, ec);
  const bool undelivered = claim_ && has_unsent_bytes(socket_, tls_.has_value());
  end();
  if (undelivered) home_.unclaim(std::move(claim_));
  claim_.reset();
}

void connection::close_if_idle() {
  pipeline_.current().end_keep_alive();
  const bool is_idle = (phase_ == phase::idle || phase_ == phase::leaving) && !has_input();
  // Without keep-alive, a connection whose handshake completes now would not read a request either.
  if (is_idle || phase_ == phase::handshake) close();
}

void connection::close_for_room() {
  auto& shared = home_.shared();
  if (peer_.is_overflow && sent_ == 0 && !closed_) {
    shared.metrics.refused(gateway_metrics::reason::connections);
    error_code ec;
    if (!tls_) socket_.write_some(net::buffer(no_room_response.data(), no_room_response.size()), ec);
  }
  close();
  if (!std::exchange(counted_, false)) return;
  shared.metrics.closed_for_room();
  shared.metrics.connections(--shared.connections);
}

/// A close with input that was not read is a reset, which throws away what of the answer is still on its way, and looks
/// like a crash to a client that sends its next request at this very moment. So our side ends first.
io_task<void> connection::leave() {
  error_code ec;
  steady_timer pause{home_.io()};
  if (!closed_ && !broken_) {
    if (tls_) tls_->end();
    socket_.shutdown(tcp_socket::shutdown_send, ec);
    finished_ = !ec;
    set_deadline(phase::leaving, dropped_time_max);
    for (std::size_t dropped = 0; !ended_ && dropped < dropped_bytes_max; dropped += input_.unread().size()) {
      // To read what strangers send costs more than to refuse it, so each piece has its turn as well.
      const auto wait = pipeline_.current().is_refused() ? home_.refusals().next(std::chrono::steady_clock::now())
                                                         : refusal_pace::span{};
      if (wait.count() > 0) {
        pause.expires_after(wait);
        co_await pause.async_wait(net::redirect_error(use_io_task, ec));
        if (closed_) break;
      }
      input_.clear();
      const bool more = co_await read_some();
      if (!more) break;
    }
  }
  // Stay until the response to a claim has been sent, or never will be.
  while (claim_ && !closed_ && has_unsent_bytes(socket_, tls_.has_value())) {
    if (tcp_state() == TCP_CLOSE || !keeps_taking(std::chrono::steady_clock::now())) {
      cut();
      break;
    }
    pause.expires_after(taken_looked_every);
    co_await pause.async_wait(net::redirect_error(use_io_task, ec));
  }
  if (!closed_) socket_.close(ec);
}

} // namespace burrow
