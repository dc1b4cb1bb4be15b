// Addresses of listeners, as settings have them.
#include "node/base/settings/settings.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>

#include <algorithm>

namespace burrow {
namespace {

/// A host name, or an IPv4 or IPv6 address; the latter may name an interface after a `%`.
bool is_host_text(std::string_view host) {
  constexpr std::size_t host_bytes_max = 254;
  return host.size() <= host_bytes_max && std::ranges::all_of(host, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  std::string_view{".-_:%"}.find(c) != std::string_view::npos;
         });
}

} // namespace

result<endpoint> parse_endpoint(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  const bool tls = text.starts_with("https://");
  if (tls || text.starts_with("http://")) text.remove_prefix(text.find("//") + 2);
  const auto colon = text.rfind(':');
  const auto port = colon == std::string_view::npos ? std::nullopt : parse_number(text.substr(colon + 1));
  std::string host(text.substr(0, colon == std::string_view::npos ? 0 : colon));
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  if (host == "localhost") host = "127.0.0.1";
  if (!port || *port > 65'535 || host.empty() || !is_host_text(host))
    return error{errc::config_invalid, fmt::format("an address must be HOST:PORT, not \"{}\"", one_line(text, 60))};
  return endpoint{host, static_cast<std::uint16_t>(*port), tls};
}

result<std::vector<endpoint>> parse_endpoints(std::string_view text) {
  std::vector<endpoint> out;
  while (true) {
    const auto comma = text.find(',');
    auto one = parse_endpoint(text.substr(0, comma));
    if (!one) return one.error();
    out.push_back(std::move(*one));
    if (comma == std::string_view::npos) return out;
    text.remove_prefix(comma + 1);
  }
}

bool is_loopback(std::string_view host) {
  in_addr numeric{}; // a name such as 127.example.org may resolve to any address
  return host == "::1" || (host.starts_with("127.") && ::inet_pton(AF_INET, std::string(host).c_str(), &numeric) == 1);
}

} // namespace burrow
