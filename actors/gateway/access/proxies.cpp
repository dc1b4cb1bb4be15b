#include "actors/gateway/access/proxies.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// What stands behind the last comma, which it takes away with it.
std::string_view last_of(std::string_view& list) {
  const auto comma = list.rfind(',');
  auto out = comma == list.npos ? list : list.substr(comma + 1);
  list = comma == list.npos ? std::string_view{} : list.substr(0, comma);
  while (out.starts_with(' ') || out.starts_with('\t')) out.remove_prefix(1);
  while (out.ends_with(' ') || out.ends_with('\t')) out.remove_suffix(1);
  return out;
}

/// 10.0.0.1:5000 and [::1]:5000, as some proxies write it.
std::string_view without_port(std::string_view text) {
  if (text.starts_with('[')) return text.substr(1, std::min(text.find(']'), text.size()) - 1);
  const auto colon = text.find(':');
  return colon != text.npos && colon == text.rfind(':') ? text.substr(0, colon) : text;
}

} // namespace

result<trusted_proxies> trusted_proxies::of(std::string_view list) {
  trusted_proxies out;
  while (!list.empty()) {
    const auto network = ip_network::parse(last_of(list));
    if (!network) return network.error();
    out.all_.push_back(*network);
  }
  return out;
}

bool trusted_proxies::has(std::string_view address) const {
  const auto parsed = all_.empty() ? std::nullopt : parse_ip_address(address);
  return parsed && std::ranges::any_of(all_, [&](const ip_network& one) { return one.contains(*parsed); });
}

std::string trusted_proxies::client_of(const http_request& head, std::string_view proxy) const {
  std::string lines;
  head.each_line("x-forwarded-for", [&](std::string_view line) { lines.append(",").append(line); });
  std::string out(proxy);
  for (std::string_view rest = lines; !rest.empty();) {
    const auto hop = without_port(last_of(rest));
    if (!parse_ip_address(hop)) break;
    out = hop;
    if (!has(hop)) break;
  }
  return out;
}

} // namespace burrow
