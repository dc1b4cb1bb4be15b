// The scheme, host and path prefix under which clients reach this node through a trusted proxy.
#pragma once

#include "actors/gateway/api/http.hpp"

#include <string>
#include <string_view>

namespace burrow {

/// Reads X-Forwarded-Proto, -Host, -Port and -Prefix, and `proto` and `host` of Forwarded (RFC 7239) where those are
/// absent. Of a list the first element counts, which is the proxy nearest to the client. A malformed value is ignored,
/// so the result is safe to put into headers, cookies, JSON and XML.
[[nodiscard]] forwarded_url forwarded_url_of(const http_request& head);

/// Adds `servers` to an OpenAPI document, a non-empty JSON object, if `prefix` is not empty. The URL is relative, so
/// clients keep the scheme and host that they fetched the document from.
[[nodiscard]] std::string with_openapi_server(std::string document, std::string_view prefix);

} // namespace burrow
