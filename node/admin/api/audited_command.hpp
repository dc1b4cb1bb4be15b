// Records the outcome of a command to /admin/v1 in the audit log. A handler only has to log that its command begins.
#pragma once

#include "node/admin/api/admin_request.hpp"
#include "node/admin/api/admin_routes.hpp"
#include "node/base/files/audit.hpp"

#include <functional>

namespace burrow {

/// Calls `run`, logs the outcome unless the handler has done so, and returns the response.
[[nodiscard]] http_response run_audited(audit_log& log, const admin_route& route, const admin_request& request,
                                        const std::function<http_response()>& run);

} // namespace burrow
