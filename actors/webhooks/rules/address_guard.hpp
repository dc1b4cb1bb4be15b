// Decides which addresses a webhook may connect to (webhooks.allow). It judges addresses and never names, so neither a
// name that changes its address nor an unusual spelling gets around it.
#pragma once

#include "actors/text/ip_network.hpp"

#include <set>
#include <string_view>
#include <vector>

namespace burrow::webhooks {

/// Whether the address is reachable on the internet. IPv4 inside IPv6 (mapped, NAT64, 6to4) is judged as IPv4.
[[nodiscard]] bool is_public(const ip_address& address);

class address_guard {
 public:
  /// `none`, or a comma-separated list of `public`, addresses and networks. Error: config_invalid.
  [[nodiscard]] static result<address_guard> parse(std::string_view setting);

  /// A link-local address needs an entry inside the link-local range, because that range holds the metadata services
  /// of clouds. An IPv6 entry allows no IPv4 address.
  [[nodiscard]] bool allows(const ip_address& address) const;
  [[nodiscard]] bool allows_nothing() const { return !public_ && networks_.empty(); }

 private:
  bool public_ = false;
  std::vector<ip_network> networks_;
};

/// Whether a connection to `address` ends on this machine, by a loopback or unspecified address, or on one of `hosts`.
[[nodiscard]] bool reaches_host(const ip_address& address, const std::set<ip_address>& hosts);

} // namespace burrow::webhooks
