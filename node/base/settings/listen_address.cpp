#include "node/base/settings/listen_address.hpp"

#include "actors/transport/host_cache.hpp"
#include "node/base/node_process.hpp"
#include "node/base/settings/settings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <thread>

namespace burrow {
namespace {

bool can_bind(const std::string& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, &hints, &found) != 0) return false;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
  const int socket = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return false;
  const bool bound = ::bind(socket, found->ai_addr, found->ai_addrlen) == 0;
  ::close(socket);
  return bound;
}

} // namespace

result<std::string> listen_address(const std::string& host) {
  if (transport::is_numeric_host(host)) return host;
  auto found = transport::resolve_host(host);
  if (found.addresses.empty()) return error{errc::config_invalid, found.failure};
  // clang 14 cannot compile libstdc++'s subrange, which the ranges version returns.
  std::stable_partition(found.addresses.begin(), found.addresses.end(),
                        [](const std::string& one) { return !is_loopback(one); });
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
      return error{errc::config_invalid, why + "; correct the setting or the DNS record"};
    if (!logged) spdlog::warn("{}; retrying for {} s", why, own_name_patience.count());
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

} // namespace burrow
