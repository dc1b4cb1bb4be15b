#include "actors/webhooks/rules/target.hpp"

#include "actors/text/json_scan.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <memory>
#include <set>
#include <sstream>

namespace burrow::webhooks {
namespace {

error invalid(std::string why) { return {errc::invalid_parameter, std::move(why)}; }

bool is_control(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; }

std::string lower_case(std::string_view text) {
  std::string out{text};
  for (auto& c : out) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

result<void> check_url_text(std::string_view url) {
  if (url.size() > queue::webhook_url_bytes_max)
    return invalid(fmt::format("The URL is longer than {} bytes.", queue::webhook_url_bytes_max));
  if (!std::ranges::all_of(url, [](char c) { return c > 0x20 && c < 0x7F && c != '\\'; }))
    return invalid("The URL contains a space, backslash, control or non-ASCII character. Percent-encode it.");
  return {};
}

std::string url_part(CURLU* url, CURLUPart which) {
  char* text = nullptr;
  if (curl_url_get(url, which, &text, CURLU_DEFAULT_PORT) != CURLUE_OK) return {};
  std::string out{text};
  curl_free(text);
  return out;
}

std::optional<ip_address> address_of_host(const std::string& host) {
  if (host.starts_with('[')) return parse_ip_address(std::string_view{host}.substr(1, host.size() - 2));
  // Unlike inet_pton, this reads every form that the resolver does, such as 0x7f.1.
  in_addr address{};
  if (::inet_aton(host.c_str(), &address) == 0) return std::nullopt;
  return ipv4_address(reinterpret_cast<const unsigned char*>(&address));
}

/// Nothing unless the result is one line of UTF-8.
std::optional<std::string> decoded_line(std::string_view text) {
  if (text.empty()) return std::string{};
  int size = 0;
  char* const bytes = curl_easy_unescape(nullptr, text.data(), static_cast<int>(text.size()), &size);
  if (bytes == nullptr) return std::nullopt;
  std::string out{bytes, static_cast<std::size_t>(size)};
  curl_free(bytes);
  if (!utf8_is_valid(out) || std::ranges::any_of(out, is_control)) return std::nullopt;
  return out;
}

bool is_header_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view{"!#$%&'*+-.^_`|~"}.find(c) != std::string_view::npos;
  });
}

bool is_reserved_header(std::string_view lower) {
  constexpr std::array<std::string_view, 9> names{
      "connection", "content-length", "expect", "host", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade"};
  return lower.starts_with("webhook-") || lower.starts_with("proxy-") || std::ranges::count(names, lower) > 0;
}

} // namespace

result<http_target> parse_http_url(std::string_view url) {
  if (const auto plain = check_url_text(url); !plain) return plain.error();
  if (!url.starts_with("http://") && !url.starts_with("https://"))
    return invalid("The URL must start with http:// or https://.");
  const auto rest = url.substr(url.find("//") + 2);
  const auto authority = rest.substr(0, rest.find_first_of("/?#"));
  if (authority.find('@') != std::string_view::npos)
    return invalid("The URL must not contain a user name or password. Use an Authorization header instead.");
  // libcurl makes the request, so its parser decides what the host is.
  const std::unique_ptr<CURLU, decltype(&::curl_url_cleanup)> parsed{curl_url(), ::curl_url_cleanup};
  http_target out;
  if (!authority.empty() && parsed &&
      curl_url_set(parsed.get(), CURLUPART_URL, std::string{url}.c_str(), 0) == CURLUE_OK) {
    auto host = lower_case(url_part(parsed.get(), CURLUPART_HOST));
    if (host.ends_with('.')) host.pop_back();
    out.address = address_of_host(host);
    out.is_localhost = host == "localhost" || host.ends_with(".localhost");
    const auto port = url_part(parsed.get(), CURLUPART_PORT);
    std::from_chars(port.data(), port.data() + port.size(), out.port);
  }
  if (out.port == 0) return invalid("The URL has no valid host and port.");
  return out;
}

result<mail_target> parse_mailto(std::string_view url) {
  if (const auto plain = check_url_text(url); !plain) return plain.error();
  const auto malformed = invalid("A mailto URL must have the form mailto:USER@HOST?subject=TEXT, without line breaks.");
  if (!is_mailto(url)) return malformed;
  url.remove_prefix(url.find(':') + 1);
  auto end = std::min(url.find('?'), url.size());
  auto to = decoded_line(url.substr(0, end));
  if (!to || to->find('@') == std::string::npos) return malformed;
  mail_target out{std::move(*to), {}, {}};
  while (end < url.size()) {
    const auto from = end + 1;
    end = std::min(url.find('&', from), url.size());
    const auto parameter = decoded_line(url.substr(from, end - from));
    if (!parameter) return malformed;
    if (parameter->starts_with("subject=")) out.subject = parameter->substr(parameter->find('=') + 1);
    if (parameter->starts_with("from=")) out.from = parameter->substr(parameter->find('=') + 1);
  }
  return out;
}

bool is_header_value(std::string_view text) {
  return std::ranges::none_of(text, [](char c) { return is_control(c) && c != '\t'; });
}

bool has_header(const header_list& headers, std::string_view lower_name) {
  return std::ranges::any_of(headers, [&](const auto& header) {
    return header.first.size() == lower_name.size() && lower_case(header.first) == lower_name;
  });
}

result<void> check_headers(const header_list& headers) {
  if (headers.size() > queue::webhook_headers_max)
    return invalid(fmt::format("A webhook can have at most {} headers.", queue::webhook_headers_max));
  std::size_t bytes = 0;
  std::set<std::string> seen;
  for (const auto& [name, value] : headers) {
    bytes += name.size() + value.size();
    if (bytes > queue::webhook_headers_bytes_max)
      return invalid(
          fmt::format("The headers of a webhook can have at most {} bytes.", queue::webhook_headers_bytes_max));
    if (!is_header_name(name)) return invalid("A header name is empty or contains a character that HTTP forbids.");
    const auto lower = lower_case(name);
    if (is_reserved_header(lower)) return invalid(fmt::format("The header {} cannot be set.", name));
    if (!seen.insert(lower).second) return invalid(fmt::format("The header {} is given twice.", name));
    if (!is_header_value(value))
      return invalid(fmt::format("The value of the header {} contains a line break or control character.", name));
  }
  return {};
}

result<void> check_post_data(std::string_view text) {
  if (text.size() > queue::webhook_post_data_bytes_max)
    return invalid(fmt::format("post_data is longer than {} bytes.", queue::webhook_post_data_bytes_max));
  std::size_t count = 0;
  for (auto at = text.find(message_placeholder); at != std::string_view::npos;
       at = text.find(message_placeholder, at + message_placeholder.size()))
    ++count;
  if (count > placeholders_max)
    return invalid(fmt::format("post_data can contain {} at most {} times.", message_placeholder, placeholders_max));
  return {};
}

bool are_content_codings(std::string list) {
  // The last three are not registered, but collectors of logs and metrics expect them.
  constexpr std::array<std::string_view, 15> codings{"aes128gcm", "br",   "compress", "dcb",          "dcz",
                                                     "deflate",   "exi",  "gzip",     "pack200-gzip", "x-compress",
                                                     "x-gzip",    "zstd", "bzip2",    "lz4",          "snappy"};
  for (char& c : list) c = c == ',' ? ' ' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  std::istringstream words(list);
  std::size_t count = 0;
  for (std::string word; words >> word; ++count)
    if (std::ranges::count(codings, word) == 0) return false;
  return count > 0;
}

} // namespace burrow::webhooks
