// Accepts the connections of one address on the gateway's first thread and deals them out, one thread after the other.
// Keeps the number of connections within the bound that all listeners share.
#pragma once

#include "actors/gateway/server/io_thread.hpp"

#include <boost/asio/basic_socket_acceptor.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace burrow {

class listener {
 public:
  listener(gateway_shared& shared, std::vector<std::unique_ptr<io_thread>>& threads, const listener_options& where);

  /// `v6_only`: an IPv6 address leaves its port of IPv4 to another listener.
  result<void> open(bool v6_only);
  void accept();
  /// Accepts the connections that are already established, and then stops listening.
  void close();
  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  void place(std::size_t tried);
  [[nodiscard]] bool adopt_if_room(tcp_socket& socket, std::size_t home);
  void accept_backlog();
  void overflow();
  void accept_later();

  gateway_shared& shared_;
  std::vector<std::unique_ptr<io_thread>>& threads_;
  net::basic_socket_acceptor<net::ip::tcp, io_executor> acceptor_;
  steady_timer retry_;
  std::optional<tcp_socket> accepted_; ///< while there is no room for it yet
  const listener_options& where_;
  std::size_t next_ = 0;
  std::uint16_t port_ = 0;
  bool has_started_ = false; ///< clients that were never admitted are not served at the end either
};

} // namespace burrow
