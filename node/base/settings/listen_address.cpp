#include "node/base/settings/listen_address.hpp"

#include "actors/transport/host_cache.hpp"
#include "node/base/node_process.hpp"
#include "node/base/settings/settings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <thread>

namespace burrow {

int bind_error(const std::string& address, std::uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return EADDRNOTAVAIL;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
  const int socket = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return errno;
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); // as a listener does
  if (found->ai_family == AF_INET6) ::setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  const int cause = ::bind(socket, found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
  ::close(socket);
  return cause;
}

result<std::string> listen_address(const std::string& host) {
  if (transport::is_numeric_host(host)) {
    if (bind_error(host, 0) != EADDRNOTAVAIL) return host;
    return error{errc::config_invalid, host + " is not an address of this machine"};
  }
  auto found = transport::resolve_host(host);
  if (found.addresses.empty()) return error{errc::config_invalid, found.failure};
  std::ranges::stable_partition(found.addresses, [](const std::string& one) { return !is_loopback(one); });
  const auto can_bind = [](const std::string& address) { return bind_error(address, 0) == 0; };
  if (const auto own = std::ranges::find_if(found.addresses, can_bind); own != found.addresses.end()) return *own;
  return error{errc::config_invalid, fmt::format("{} resolves to {}, which is not an address of this machine", host,
                                                 fmt::join(found.addresses, ", "))};
}

result<std::string> await_listen_address(std::string_view setting, const std::string& host) {
  const auto deadline = std::chrono::steady_clock::now() + own_name_patience;
  for (bool logged = false;; logged = true) {
    auto address = listen_address(host);
    if (address) return address;
    const auto why = fmt::format("{}: {}", setting, address.error().context);
    if (asked_to_end()) return error{errc::unavailable, why};
    if (std::chrono::steady_clock::now() >= deadline)
      return error{errc::config_invalid,
                   why + "; correct the setting" + (transport::is_numeric_host(host) ? "" : " or the DNS record")};
    if (!logged) spdlog::warn("{}; retrying for {} s", why, own_name_patience.count());
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

} // namespace burrow
