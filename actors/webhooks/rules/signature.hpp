// Secrets and signatures as Standard Webhooks specifies them (standardwebhooks.com).
#pragma once

#include "cluster/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace burrow::webhooks {

inline constexpr std::size_t key_bytes = 32, key_bytes_min = 24, key_bytes_max = 64;
/// After a rotation the previous secret also signs for this long.
inline constexpr duration rotation_overlap = std::chrono::hours{24};

/// `whsec_` and the key in base64.
[[nodiscard]] std::string secret_text(std::string_view key);
/// The reverse. Nothing if the text has another form, or the key is too short or too long.
[[nodiscard]] std::optional<std::string> parse_secret(std::string_view text);

/// The value of `webhook-signature`: one signature for each key.
[[nodiscard]] std::string signature_header(std::span<const std::string> keys, std::string_view id,
                                           std::int64_t unix_seconds, std::string_view body);

} // namespace burrow::webhooks
