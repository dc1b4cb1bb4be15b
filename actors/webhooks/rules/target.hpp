// The syntax of what a subscriber supplies: URL, headers and body template. Every error is invalid_parameter, with an
// explanation for the client that quotes no URL or header value.
#pragma once

#include "actors/text/ip_network.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow::webhooks {

inline constexpr std::size_t placeholders_max = 4;
/// Stands for the message in `post_data`. The quotes are part of it.
inline constexpr std::string_view message_placeholder = "\"$zaqar_message$\"";

using header_list = std::vector<std::pair<std::string, std::string>>;

struct http_target {
  std::optional<ip_address> address; ///< if the host is an address, in any spelling
  std::uint16_t port = 0;
  bool is_localhost = false; ///< the name is `localhost`, or below it
};
[[nodiscard]] result<http_target> parse_http_url(std::string_view url);

struct mail_target {
  std::string to, subject, from;
};
[[nodiscard]] inline bool is_mailto(std::string_view url) { return url.starts_with("mailto:"); }
/// mailto:ADDRESS?subject=...&from=... Other parameters are ignored.
[[nodiscard]] result<mail_target> parse_mailto(std::string_view url);

[[nodiscard]] bool is_header_value(std::string_view text);
[[nodiscard]] bool has_header(const header_list& headers, std::string_view lower_name);
[[nodiscard]] result<void> check_headers(const header_list& headers);
[[nodiscard]] result<void> check_post_data(std::string_view text);
/// Whether it is a list of HTTP content codings. Celery and others keep a charset under the same name.
[[nodiscard]] bool are_content_codings(std::string list);

} // namespace burrow::webhooks
