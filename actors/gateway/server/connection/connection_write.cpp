// The half of a connection that writes, and that notices a client that is gone.
#include "actors/gateway/server/connection/connection.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/router/dispatcher.hpp"
#include "cluster/base/limits.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http/status.hpp>

#include <netinet/tcp.h>
#include <sys/socket.h>

namespace burrow {
namespace {

namespace http = boost::beast::http;
/// A message is whatever somebody has put: shown by a browser it may not run, load or be taken for anything else.
constexpr std::string_view inert = "\r\nX-Content-Type-Options: nosniff\r\n"
                                   "Content-Security-Policy: sandbox; default-src 'none'";
/// An answer up to this size is one piece with its head.
constexpr std::size_t joined_max = 16 * limits::kib;

} // namespace

// ---- a client that goes away ------------------------------------------------------------------------------------

void connection::watch_client() {
  watching_ = true;
  socket_.async_wait(tcp_socket::wait_read, [this, self = shared_from_this(), held = call_](error_code ec) {
    watching_ = false;
    if (!ec && held->resume) inspect_input();
  });
}

/// If the input is the next request, the end of the connection may hide behind it: the sweep then looks for that.
/// A client that half-closes during a long poll counts as gone: its FIN looks like a disconnect, and an orphaned claim
/// is worse than a missing response.
void connection::inspect_input() {
  if (tls_) { // a client's close_notify looks like a request until it is decrypted
    make_room();
    const auto step =
        to_ < buffer_.size() ? tls_->read(buffer_.data() + to_, buffer_.size() - to_) : tls_session::step{};
    to_ += step.bytes;
    if (step.for_what == tls_session::waits::input) return watch_client();
    if (step.for_what == tls_session::waits::ended || step.for_what == tls_session::waits::broken) return client_gone();
    data_ahead_ = true;
    return;
  }
  char byte = 0;
  const auto n = ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  if (n < 0 && errno == EAGAIN) return watch_client();
  if (n <= 0) return client_gone();
  data_ahead_ = true;
}

int connection::tcp_state() {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return TCP_CLOSE;
  return info.tcpi_state;
}

void connection::client_gone() {
  const auto held = call_;
  keep_ = false;
  gone_ = true;
  if (held->made.what->client) held->made.what->client->gone = true;
  home_.withdraw(held);
  std::exchange(held->resume, nullptr)->go();
}

// ---- writing ----------------------------------------------------------------------------------------------------

void connection::write_head(std::string& out, bool keep, framing how) const {
  const int status = answer_.status;
  out.clear();
  out += "HTTP/1.1 ";
  out += std::to_string(status);
  out += ' ';
  const auto text = http::obsolete_reason(http::int_to_status(static_cast<unsigned>(status)));
  out.append(text.data(), text.size());
  out += "\r\nDate: ";
  out += home_.date();
  for (const auto& [name, value] : answer_.fields) {
    out += "\r\n";
    out += name;
    out += ": ";
    out += value;
  }
  if (!answer_.has_policy && (!answer_.body.empty() || how == framing::stream)) out += inert;
  rate_.write_fields(out);
  out += "\r\nX-Request-Id: ";
  out += request_.request_id;
  if (how == framing::stream) {
    if (!parser_->is_http_1_0()) out += "\r\nTransfer-Encoding: chunked";
    out += "\r\nX-Accel-Buffering: no"; // by default nginx holds events back until its buffer is full
  } else if (status == 204 ? home_.shared().options.content_length_on_204 : status != 304) {
    out += "\r\nContent-Length: ";
    out += std::to_string(answer_.body.size());
  }
  if (keep) out += home_.shared().keep_alive;
  else out += "\r\nConnection: close";
  out += "\r\n\r\n";
}

/// Whoever knows no key of an account is not refused as one of its people.
void connection::note_refusal() const {
  const auto& to = home_.shared().options.refusals;
  const bool by_rights = admitted_.why != identity::refusal::none && answer_.status < 500;
  if (!to || (!by_rights && answer_.status != 429)) return;
  const auto& gate = home_.gate();
  const auto owner = admitted_.who ? gate.tenant_of(*admitted_.who) : nullptr;
  const auto account = owner ? owner->name : gate.is_on() ? std::string{} : percent_decoded(payer()).value_or("");
  if (account.empty()) return;
  to->note(account,
           rate_.is_refused() ? refused_for::rate
           : by_rights        ? refused_for::rights
                              : refused_for::limit,
           request_.received);
}

void connection::tell_answered(double seconds, std::size_t bytes_out) const {
  const auto& to = home_.shared().options;
  const bool administrative = admin_ && to.administrative;
  if (!to.access && !administrative) return;
  // A head that was refused may not have been read whole: then there is no path to speak of.
  const bool known = route_ != "malformed";
  const std::string_view query = known ? request_.query : std::string_view{};
  const answered_request told{client_,
                              known ? request_.method_text : "-",
                              known ? request_.path : "-",
                              route_,
                              request_.request_id,
                              query.find("limit=") != query.npos,
                              answer_.status,
                              seconds,
                              arena_.text.size() + body_read_,
                              bytes_out,
                              request_.who};
  if (to.access) to.access(told);
  if (administrative) to.administrative(told);
}

/// An answer that its account has no room for is refused if that loses nothing.
void connection::hold_answer() {
  const auto size = answer_.body.size();
  const auto account = payer();
  if (size <= limits::http_uncharged_bytes || held_.take(account, size)) return;
  if (!give_up_answer()) held_.take_anyway(account, size);
}

bool connection::give_up_answer() {
  const bool claims = call_ && is_claim(*call_->made.what);
  if (!claims && !(call_ && is_read(*call_->made.what))) return false;
  if (claims) home_.unclaim(std::exchange(call_, nullptr));
  refuse_for_room();
  return true;
}

void connection::refuse_for_room() {
  home_.shared().metrics.refused(gateway_metrics::reason::buffers);
  answer_ = dialect().refuse(request_, {problem_type::overloaded, "Answers of this account wait to be read.", {}});
}

connection::task<bool> connection::write_answer() {
  write_head(out_, keep_);
  const bool body = request_.method != http_method::head && answer_.status != 204 && answer_.status != 304;
  const std::size_t size = body ? answer_.body.size() : 0;
  const auto seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count();
  home_.shared().metrics.answered(route_, answer_.status, seconds, arena_.text.size() + body_read_, out_.size() + size);
  tell_answered(seconds, out_.size() + size);
  note_refusal();
  rate_.took(arena_.text.size() + body_read_ + out_.size() + size);
  std::array<net::const_buffer, 2> parts;
  if (size <= joined_max) out_.append(answer_.body, 0, size);
  else parts[1] = net::buffer(answer_.body);
  parts[0] = net::buffer(out_);
  co_return co_await write_all(parts);
}

connection::task<bool> connection::write_all(std::array<net::const_buffer, 2> parts) {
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
      n = co_await socket_.async_write_some(parts, net::redirect_error(use, ec));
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

} // namespace burrow
