#include "actors/gateway/access/proxies.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace burrow {
namespace {

constexpr unsigned v6_bits = 128, v4_from = 96; // where the bits of an IPv4 address begin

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

bool trusted_proxies::read(std::string_view text, address_bytes& out) {
  const std::string plain(text.substr(0, text.find('%'))); // an interface may follow
  out = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};
  return ::inet_pton(AF_INET, plain.c_str(), out.data() + v4_from / 8) == 1 ||
         ::inet_pton(AF_INET6, plain.c_str(), out.data()) == 1;
}

result<trusted_proxies> trusted_proxies::of(std::string_view list) {
  trusted_proxies out;
  while (!list.empty()) {
    const auto one = last_of(list);
    const auto slash = std::min(one.find('/'), one.size());
    const auto address = one.substr(0, slash), width = one.substr(std::min(slash + 1, one.size()));
    const unsigned least = address.find(':') == address.npos ? v4_from : 0;
    network made{{}, v6_bits - least};
    const auto [end, wrong] = std::from_chars(width.data(), width.data() + width.size(), made.bits);
    const bool whole = slash == one.size() || (wrong == std::errc{} && end == width.data() + width.size());
    if (!read(address, made.begin) || !whole || made.bits > v6_bits - least)
      return error{errc::config_invalid, "expected IP addresses or networks such as 10.0.0.0/8, got \"" +
                                             std::string(one.substr(0, 60)) + "\""};
    made.bits += least;
    out.all_.push_back(made);
  }
  return out;
}

bool trusted_proxies::has(std::string_view address) const {
  address_bytes asked{};
  if (all_.empty() || !read(address, asked)) return false;
  return std::ranges::any_of(all_, [&](const network& one) {
    const auto bytes = one.bits / 8, rest = one.bits % 8;
    const bool same = std::equal(asked.begin(), asked.begin() + bytes, one.begin.begin());
    return same && (rest == 0 || (asked[bytes] ^ one.begin[bytes]) >> (8 - rest) == 0);
  });
}

std::string trusted_proxies::client_of(const http_request& head, std::string_view proxy) const {
  std::string lines;
  head.each_line("x-forwarded-for", [&](std::string_view line) { lines.append(",").append(line); });
  std::string out(proxy);
  address_bytes unused{};
  for (std::string_view rest = lines; !rest.empty();) {
    const auto hop = without_port(last_of(rest));
    if (!read(hop, unused)) break;
    out = hop;
    if (!has(hop)) break;
  }
  return out;
}

} // namespace burrow
