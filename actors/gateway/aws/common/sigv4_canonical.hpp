// The canonical request of Signature Version 4: the form in which a request's parts are signed.
#pragma once

#include "actors/gateway/api/signed_parts.hpp"
#include "actors/gateway/aws/common/sigv4.hpp"

#include <vector>

namespace burrow::sqs {

inline constexpr std::string_view algorithm = "AWS4-HMAC-SHA256", terminator = "aws4_request";

/// Removes the text up to the next separator, and the separator, from `text`. Returns the former.
std::string_view take_until(std::string_view& text, char separator);
[[nodiscard]] std::string_view trimmed(std::string_view text);

struct parameter {
  std::string name, value; ///< encoded as they are signed
  auto operator<=>(const parameter&) const = default;
};
/// Nothing if an escape is invalid, or there are too many parameters.
[[nodiscard]] std::optional<std::vector<parameter>> parameters_of(std::string_view query);

/// A host and path that the client may have signed. An empty host stands for the Host header.
struct signed_address {
  std::string_view host;
  std::string path;
};
[[nodiscard]] std::vector<signed_address> signed_addresses(const http_request& request);

/// Encodes each segment once more than it was received, and removes dot segments.
void append_path(std::string& out, std::string_view path);
void append_query(std::string& out, std::string_view query);
void append_headers(std::string& out, const http_request& request, std::string_view names, std::string_view host);

/// Implements request_signature::candidates().
[[nodiscard]] std::vector<signed_parts> signed_candidates(const http_request& request, const signature& with);

} // namespace burrow::sqs
