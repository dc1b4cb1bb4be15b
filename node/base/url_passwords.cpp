#include "node/base/url_passwords.hpp"

namespace burrow {
namespace {

constexpr std::string_view scheme_separator = "://";

bool starts_with_port(std::string_view text, std::string_view terminators) {
  const auto end = text.find_first_not_of("0123456789");
  return end > 0 && end < text.size() && terminators.find(text[end]) != std::string_view::npos;
}

/// `url` starts after its scheme. The result is a part of it, or empty.
std::string_view password_in(std::string_view url) {
  constexpr auto absent = std::string_view::npos;
  const auto colon = url.find_first_of(":/?#[");
  if (colon == absent || url[colon] != ':') return {};
  const auto at_sign = url.find('@', colon);
  if (at_sign == absent || url.substr(at_sign).starts_with("@sha256:")) return {}; // the tag and digest of an image
  auto password = url.substr(0, url.rfind('@', url.find_first_of("/?#", at_sign))).substr(colon + 1);
  // In a list, the next endpoint may lack its scheme.
  while (starts_with_port(password, ",") && password.find(':') != absent)
    password.remove_prefix(password.find(':') + 1);
  // People forget to encode a slash in a password, so it starts the path only after a port.
  return starts_with_port(password, "/?#,") ? std::string_view{} : password;
}

std::string mask_passwords(std::string_view text, bool starts_in_url, std::string_view url_terminators) {
  std::string masked;
  for (bool is_url = starts_in_url;; is_url = true) {
    const auto part = text.substr(0, text.find(scheme_separator));
    const auto password = is_url ? password_in(part.substr(0, part.find_first_of(url_terminators))) : "";
    if (password.empty())
      masked.append(part);
    else
      masked.append(part.begin(), password.begin()).append("****").append(password.end(), part.end());
    if (part.size() == text.size()) return masked;
    masked.append(scheme_separator);
    text.remove_prefix(part.size() + scheme_separator.size());
  }
}

} // namespace

std::string mask_url_passwords(std::string_view text) { return mask_passwords(text, false, " \t\r\n\""); }

std::string mask_endpoint_passwords(std::string_view urls) { return mask_passwords(urls, true, ""); }

} // namespace burrow
