#include "actors/gateway/server/listener.hpp"

#include <boost/asio/ip/v6_only.hpp>

#include <linux/filter.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <array>

namespace burrow {
namespace {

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
  has_started_ = true;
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
  if (!adopted) overflow();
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

/// The connection stays on this thread, so that their number is limited without waiting for another thread.
void listener::overflow() {
  boost::system::error_code ec;
  const auto protocol = acceptor_.local_endpoint(ec).protocol();
  const int descriptor = accepted_->release(ec);
  if (ec) return;
  tcp_socket socket{threads_[0]->io()};
  socket.assign(protocol, descriptor, ec);
  if (ec)
    ::close(descriptor);
  else
    threads_[0]->adopt_overflow(std::move(socket), where_);
}

void listener::close() {
  if (has_started_) accept_backlog();
  boost::system::error_code ec;
  acceptor_.close(ec);
  retry_.cancel();
  accepted_.reset();
}

/// Out of file descriptors in spite of the bound, which connections that close give back.
void listener::accept_later() {
  retry_.expires_after(std::chrono::milliseconds{100});
  retry_.async_wait([this](boost::system::error_code) {
    if (acceptor_.is_open()) accept();
  });
}

} // namespace burrow
