// Keeps the passwords of URLs out of errors, logs and tables.
#pragma once

#include <string>
#include <string_view>

namespace burrow {

/// Replaces the password of each SCHEME://USER:PASSWORD@HOST in prose or JSON with asterisks.
[[nodiscard]] std::string mask_url_passwords(std::string_view text);
/// The same for a text that holds only URLs. The first may lack its scheme, and a password may have spaces and quotes.
[[nodiscard]] std::string mask_endpoint_passwords(std::string_view urls);

} // namespace burrow
