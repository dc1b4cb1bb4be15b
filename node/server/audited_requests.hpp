// What of the requests that the gateway answers stands in the audit log.
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"
#include "node/base/files/audit.hpp"

#include <memory>

namespace burrow {

/// Orders of operators by the native API, refusals, and who of them read bodies of messages.
void audit_requests(gateway_options& of, const std::shared_ptr<audit_log>& to);

} // namespace burrow
