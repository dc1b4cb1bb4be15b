// An ARN names the same queue or topic with any partition and region. Tools such as OpenTofu compare the text that they
// wrote with the text that they read, so the part before the name is stored if it differs from the node's own.
#pragma once

#include <string>
#include <string_view>

namespace burrow::aws {

inline constexpr std::string_view default_region = "us-east-1";
/// The value of sqs.region with which ARNs have the region of the request's signature.
inline constexpr std::string_view client_region = "client";

[[nodiscard]] inline bool is_region_name(std::string_view text) {
  return !text.empty() && text.size() <= 63 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

/// What to store about the ARN that a client wrote, if `own` is how the node writes it. Empty if nothing.
[[nodiscard]] inline std::string arn_spelling(std::string_view written, std::string_view own) {
  constexpr std::size_t bytes_max = 128;
  const auto prefix = written.substr(0, written.rfind(':') + 1);
  const bool is_plain = prefix.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-:") == std::string_view::npos;
  return std::string{written != own && is_plain && prefix.size() <= bytes_max ? prefix : std::string_view{}};
}

/// The account in a spelling.
[[nodiscard]] inline std::string_view account_in_spelling(std::string_view spelling) {
  spelling = spelling.substr(0, spelling.rfind(':'));
  return spelling.substr(spelling.rfind(':') + 1);
}

} // namespace burrow::aws
