#include "actors/gateway/server/listener.hpp"

#include <linux/filter.h>
#include <netinet/tcp.h>

#include <array>

namespace burrow {
namespace {

constexpr std::size_t refused_max = 16;
constexpr std::chrono::milliseconds refused_kept{500};
constexpr int listen_backlog = 4096;

/// Makes a listening socket ignore new handshakes. A client repeats its SYN, and is then refused by the closed port.
/// If the filter cannot be attached, a connection that arrives just before the close is reset.
void ignore_new_handshakes(int listening) {
  constexpr std::uint32_t tcp_flags_offset = 13, whole_packet = 0xFFFFFFFF;
  std::array<sock_filter, 4> program{{{BPF_LD | BPF_B | BPF_ABS, 0, 0, tcp_flags_offset},
                                      {BPF_JMP | BPF_JSET | BPF_K, 0, 1, TH_SYN},
                                      {BPF_RET | BPF_K, 0, 0, 0},
                                      {BPF_RET | BPF_K, 0, 0, whole_packet}}};
  const sock_fprog filter{program.size(), program.data()};
  ::setsockopt(listening, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

} // namespace

listener::listener(gateway_shared& shared, std::vector<std::unique_ptr<io_thread>>& threads,
                   const listener_options& where)
    : shared_(shared)
    , threads_(threads)
    , acceptor_(threads[0]->io())
    , retry_(threads[0]->io())
    , forget_(threads[0]->io())
    , where_(where) {}

result<void> listener::open(bool v6_only) {
  boost::system::error_code ec;
  const auto address = net::ip::make_address(where_.address, ec);
  const net::ip::tcp::endpoint endpoint{address, where_.port};
  if (!ec) acceptor_.open(endpoint.protocol(), ec);
  if (!ec) acceptor_.set_option(net::socket_base::reuse_address{true}, ec);
  if (!ec && address.is_v6() && v6_only) acceptor_.set_option(net::ip::v6_only{true}, ec);
  if (!ec) acceptor_.bind(endpoint, ec);
  if (!ec) acceptor_.listen(listen_backlog, ec);
  if (ec) return error{errc::config_invalid, where_.address + ":" + std::to_string(where_.port) + ": " + ec.message()};
  port_ = acceptor_.local_endpoint(ec).port();
  return {};
}

void listener::accept() {
  const auto home = ++next_ % threads_.size();
  acceptor_.async_accept(threads_[home]->io(), [this, home](boost::system::error_code ec, tcp_socket socket) {
    if (!acceptor_.is_open()) {
      if (!ec && adopt_if_room(socket, home)) shared_.metrics.accepted(); // accepted just before close()
      return;
    }
    if (ec) return accept_later();
    shared_.metrics.accepted();
    accepted_ = std::move(socket);
    place(0);
  });
}

/// While there are too many connections its thread, then each other one, closes the one that has been idle for longest.
void listener::place(std::size_t tried) {
  const auto home = next_ % threads_.size();
  const bool adopted = adopt_if_room(*accepted_, home);
  if (!adopted && tried < threads_.size()) {
    auto& asked = *threads_[(home + tried) % threads_.size()];
    return net::post(asked.io(), [this, &asked, tried] {
      // More than one where the store has taken files since.
      while (shared_.connections.load() >= shared_.bound.most(where_.admin) && asked.close_oldest_idle()) {
      }
      net::post(threads_[0]->io(), [this, tried] {
        if (acceptor_.is_open()) place(tried + 1);
      });
    });
  }
  if (!adopted) refuse();
  accepted_.reset();
  accept();
}

bool listener::adopt_if_room(tcp_socket& socket, std::size_t home) {
  if (shared_.connections.load() >= shared_.bound.most(where_.admin)) return false;
  shared_.metrics.connections(++shared_.connections);
  net::post(threads_[home]->io(), [&to = *threads_[home], &where = where_, s = std::move(socket)]() mutable {
    to.adopt(std::move(s), where);
  });
  return true;
}

/// Closing the listener would reset these connections. Their clients have sent a request, and could not tell whether
/// it was applied.
void listener::accept_backlog() {
  boost::system::error_code ec;
  acceptor_.non_blocking(true, ec);
  if (ec) return;
  ignore_new_handshakes(acceptor_.native_handle());
  for (int count = 0; count <= listen_backlog; ++count) {
    const auto home = ++next_ % threads_.size();
    tcp_socket socket = acceptor_.accept(threads_[home]->io(), ec);
    if (ec == net::error::connection_aborted) continue;
    if (ec || !adopt_if_room(socket, home)) return;
    shared_.metrics.accepted();
  }
}

/// Without a coroutine and its memory: that is what there is too little of.
void listener::refuse() {
  // No request was read, so the id is of no use but to be there; the length is that of the body below.
  static constexpr std::string_view text =
      "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\nRetry-After: 1\r\n"
      "Connection: close\r\nX-Request-Id: none\r\nX-Content-Type-Options: nosniff\r\n"
      "Content-Security-Policy: sandbox; default-src 'none'\r\nContent-Length: 172\r\n\r\n"
      "{\"type\": \"/problems/overloaded\", \"title\": \"Node is short of resources\", \"status\": 503, "
      "\"detail\": \"Node has too many connections.\", \"request_id\": \"none\", \"retryable\": true}\n";
  boost::system::error_code ec;
  shared_.metrics.refused(gateway_metrics::reason::connections);
  accepted_->non_blocking(true, ec);
  if (!where_.tls) accepted_->write_some(net::buffer(text.data(), text.size()), ec);
  accepted_->shutdown(tcp_socket::shutdown_send, ec);
  refused_.push_back(std::move(*accepted_));
  if (refused_.size() > refused_max) refused_.pop_front();
  forget_refused_later();
}

void listener::forget_refused_later() {
  if (std::exchange(forgetting_, true)) return;
  forget_.expires_after(refused_kept);
  forget_.async_wait([this, count = refused_.size()](boost::system::error_code ec) {
    if (ec) return;
    forgetting_ = false;
    refused_.erase(refused_.begin(), refused_.begin() + static_cast<std::ptrdiff_t>(std::min(count, refused_.size())));
    if (!refused_.empty()) forget_refused_later();
  });
}

void listener::close() {
  accept_backlog();
  boost::system::error_code ec;
  acceptor_.close(ec);
  retry_.cancel();
  forget_.cancel();
  accepted_.reset();
  refused_.clear();
}

/// Out of file descriptors in spite of the bound, which connections that close give back.
void listener::accept_later() {
  retry_.expires_after(std::chrono::milliseconds{100});
  retry_.async_wait([this](boost::system::error_code) {
    if (acceptor_.is_open()) accept();
  });
}

} // namespace burrow
