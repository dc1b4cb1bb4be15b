// Percent encoding (RFC 3986).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace burrow {

/// Nothing if an escape is broken. With `plus_is_space`, as in a query.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_space = false);
/// Everything but the unreserved characters of RFC 3986 is escaped.
void percent_append(std::string& out, std::string_view text);
[[nodiscard]] std::string percent_encoded(std::string_view text);
/// Escapes only `%` and what is not visible ASCII, which a header cannot carry unchanged.
[[nodiscard]] std::string percent_encoded_for_header(std::string_view text);
/// A broken escape stands for itself.
[[nodiscard]] std::string percent_decoded_leniently(std::string_view text);

} // namespace burrow
