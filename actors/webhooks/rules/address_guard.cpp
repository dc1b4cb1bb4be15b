#include "actors/webhooks/rules/address_guard.hpp"

#include <algorithm>
#include <initializer_list>

namespace burrow::webhooks {
namespace {

class network_list {
 public:
  network_list(std::initializer_list<std::string_view> texts) {
    for (const auto text : texts) all_.push_back(ip_network::parse(text).value());
  }
  template <class AddressOrNetwork>
  [[nodiscard]] bool contains(const AddressOrNetwork& other) const {
    return std::ranges::any_of(all_, [&](const ip_network& one) { return one.contains(other); });
  }

 private:
  std::vector<ip_network> all_;
};

struct special_ranges {
  network_list ipv4{"0.0.0.0/0"}, nat64{"64:ff9b::/96"}, six_to_four{"2002::/16"};
  network_list link_local{"169.254.0.0/16", "fe80::/10"};
  network_list this_host{"0.0.0.0/8", "127.0.0.0/8", "::/127"};
  /// Every other IPv6 range is local, multicast or unassigned.
  network_list unicast{"0.0.0.0/0", "2000::/3"};
  network_list reserved{
      "0.0.0.0/8",        // unspecified
      "10.0.0.0/8",       // private
      "100.64.0.0/10",    // shared
      "127.0.0.0/8",      // loopback
      "168.63.129.16/32", // Azure's platform services
      "169.254.0.0/16",   // link-local
      "172.16.0.0/12",    // private
      "192.0.0.0/24",     // protocol assignments
      "192.0.2.0/24",     // documentation
      "192.88.99.0/24",   // 6to4 relays
      "192.168.0.0/16",   // private
      "198.18.0.0/15",    // benchmarks
      "198.51.100.0/24",  // documentation
      "203.0.113.0/24",   // documentation
      "224.0.0.0/3",      // multicast, reserved, broadcast
      "2001::/23",        // protocol assignments, including Teredo
      "2001:db8::/32",    // documentation
      "3fff::/20",        // documentation
  };
};

const special_ranges& special() {
  static const special_ranges ranges;
  return ranges;
}

/// The address that a packet finally reaches.
ip_address unwrapped(const ip_address& address) {
  if (special().nat64.contains(address)) return ipv4_address(&address[12]);
  if (special().six_to_four.contains(address)) return ipv4_address(&address[2]);
  return address;
}

std::string_view without_spaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

} // namespace

bool is_public(const ip_address& address) {
  const auto plain = unwrapped(address);
  return special().unicast.contains(plain) && !special().reserved.contains(plain);
}

result<address_guard> address_guard::parse(std::string_view setting) {
  address_guard out;
  if (without_spaces(setting) == "none") return out;
  for (std::size_t from = 0; from <= setting.size();) {
    const auto comma = std::min(setting.find(',', from), setting.size());
    const auto entry = without_spaces(setting.substr(from, comma - from));
    from = comma + 1;
    if (entry == "public") {
      out.public_ = true;
    } else if (const auto network = ip_network::parse(entry)) {
      out.networks_.push_back(*network);
    } else {
      return error{errc::config_invalid,
                   "must be none, or a list of public, IP addresses and networks such as 10.0.0.0/8, not \"" +
                       std::string(entry.substr(0, 60)) + "\""};
    }
  }
  return out;
}

bool address_guard::allows(const ip_address& address) const {
  if (public_ && is_public(address)) return true;
  const auto plain = unwrapped(address);
  const auto& ranges = special();
  return std::ranges::any_of(networks_, [&](const ip_network& entry) {
    return entry.contains(plain) && ranges.ipv4.contains(entry) == ranges.ipv4.contains(plain) &&
           ranges.link_local.contains(entry) == ranges.link_local.contains(plain);
  });
}

bool reaches_host(const ip_address& address, const std::set<ip_address>& hosts) {
  const auto plain = unwrapped(address);
  return special().this_host.contains(plain) || hosts.contains(plain) || hosts.contains(address);
}

} // namespace burrow::webhooks
