#include "actors/text/ip_network.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <string>

namespace burrow {

ip_address ipv4_address(const unsigned char* bytes) {
  return {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF, bytes[0], bytes[1], bytes[2], bytes[3]};
}

std::optional<ip_address> parse_ip_address(std::string_view text) {
  const std::string plain(text.substr(0, text.find('%')));
  ip_address out{};
  if (::inet_pton(AF_INET, plain.c_str(), out.data()) == 1) return ipv4_address(out.data());
  if (::inet_pton(AF_INET6, plain.c_str(), out.data()) == 1) return out;
  return std::nullopt;
}

result<ip_network> ip_network::parse(std::string_view text) {
  const auto slash = std::min(text.find('/'), text.size());
  const auto address = text.substr(0, slash), width = text.substr(std::min(slash + 1, text.size()));
  const unsigned width_max = address.find(':') == std::string_view::npos ? 32 : 128;
  unsigned prefix = width_max;
  const auto [end, failure] = std::from_chars(width.data(), width.data() + width.size(), prefix);
  const bool is_whole = slash == text.size() || (failure == std::errc{} && end == width.data() + width.size());
  const auto parsed = parse_ip_address(address);
  if (!parsed || !is_whole || prefix > width_max)
    return error{errc::config_invalid, "expected IP addresses or networks such as 10.0.0.0/8, got \"" +
                                           std::string(text.substr(0, 60)) + "\""};
  return ip_network{*parsed, prefix + 128 - width_max};
}

bool ip_network::contains(const ip_address& address) const {
  const auto bytes = bits / 8, rest = bits % 8;
  if (!std::equal(address.begin(), address.begin() + bytes, first.begin())) return false;
  return rest == 0 || (address[bytes] ^ first[bytes]) >> (8 - rest) == 0;
}

} // namespace burrow
