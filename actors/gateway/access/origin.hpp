// Requests that a web page makes its reader's browser send. A browser reaches what its user reaches, a node on loopback
// too, and nobody is asked here who they are: so it counts whose page it was. Clients that are no browsers send neither
// Origin nor Sec-Fetch-Site, and notice nothing.
#pragma once

#include "actors/gateway/api/problem.hpp"

#include <optional>
#include <span>
#include <string>

namespace burrow {

/// Why this request is refused; nothing: it is not. `names` (http.names): those under which clients know this node.
///
/// On loopback only an address, `localhost` and these names are served, or a page could give its own name the address
/// 127.0.0.1 and read whatever is here (DNS rebinding). What `may_change` something is refused if it comes from a page
/// of another origin.
[[nodiscard]] std::optional<problem> refused_page(const http_request& request, bool may_change,
                                                  std::span<const std::string> names);

} // namespace burrow
