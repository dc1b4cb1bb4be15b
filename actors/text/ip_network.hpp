// IP addresses and networks in their usual notation.
#pragma once

#include "cluster/base/result.hpp"

#include <array>
#include <optional>
#include <string_view>

namespace burrow {

/// An IPv4 address is stored in its mapped form, ::ffff:a.b.c.d.
using ip_address = std::array<unsigned char, 16>;

/// Dotted decimal or IPv6, optionally followed by %interface.
[[nodiscard]] std::optional<ip_address> parse_ip_address(std::string_view text);
/// The IPv4 address in the four bytes at `bytes`.
[[nodiscard]] ip_address ipv4_address(const unsigned char* bytes);

struct ip_network {
  ip_address first{};
  unsigned bits = 0; ///< of the 128 stored bits, so 10.0.0.0/8 has 104

  /// An address, or a network such as 10.0.0.0/8. Error: config_invalid.
  [[nodiscard]] static result<ip_network> parse(std::string_view text);
  [[nodiscard]] bool contains(const ip_address& address) const;
  [[nodiscard]] bool contains(const ip_network& other) const { return other.bits >= bits && contains(other.first); }
};

} // namespace burrow
