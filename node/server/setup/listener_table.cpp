#include "node/server/setup/listener_table.hpp"

#include "actors/webhooks/rules/address_guard.hpp"
#include "node/base/settings/settings.hpp"

#include <ifaddrs.h>
#include <netinet/in.h>

#include <cstring>
#include <memory>

namespace burrow {
namespace {

std::set<ip_address> interface_addresses() {
  std::set<ip_address> out;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return out;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner{first, ::freeifaddrs};
  for (const auto* at = first; at != nullptr; at = at->ifa_next) {
    const auto family = at->ifa_addr != nullptr ? at->ifa_addr->sa_family : AF_UNSPEC;
    if (family == AF_INET) {
      const auto& address = reinterpret_cast<const sockaddr_in*>(at->ifa_addr)->sin_addr;
      out.insert(ipv4_address(reinterpret_cast<const unsigned char*>(&address)));
    } else if (family == AF_INET6) {
      ip_address address{};
      std::memcpy(address.data(), &reinterpret_cast<const sockaddr_in6*>(at->ifa_addr)->sin6_addr, address.size());
      out.insert(address);
    }
  }
  return out;
}

} // namespace

void listener_table::set_own_ports(const std::vector<std::uint16_t>& ports) {
  const std::lock_guard lock{mutex_};
  own_ports_.insert(ports.begin(), ports.end());
}

void listener_table::set_nodes(const std::vector<placement::node_entry>& nodes) {
  const std::lock_guard lock{mutex_};
  node_ports_.clear();
  node_hosts_.clear();
  for (const auto& node : nodes) {
    if (node.state == placement::node_state::gone) continue;
    for (const auto* const text : {&node.cluster, &node.http, &node.admin}) {
      const auto listener = parse_endpoint(*text);
      if (!listener) continue;
      node_ports_.insert(listener->port);
      if (text == &node.cluster) node_ports_.insert(static_cast<std::uint16_t>(listener->port + 1)); // peer transport
      node_hosts_.insert(listener->host);
    }
  }
  for (const auto& host : node_hosts_) static_cast<void>(resolver_.lookup(host)); // starts the lookup
}

bool listener_table::contains(const ip_address& address, std::uint16_t port) {
  const std::lock_guard lock{mutex_};
  if (!own_ports_.contains(port) && !node_ports_.contains(port)) return false;
  auto hosts = interface_addresses();
  for (const auto& host : node_hosts_) {
    const auto resolved = resolver_.lookup(host);
    if (resolved.pending()) return true; // it could be any address
    for (const auto& text : resolved.addresses)
      if (const auto parsed = parse_ip_address(text)) hosts.insert(*parsed);
  }
  return webhooks::reaches_host(address, hosts);
}

} // namespace burrow
