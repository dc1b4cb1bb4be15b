// What of the requests that the gateway answers stands in the audit log.
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"
#include "node/base/files/audit.hpp"

#include <memory>

namespace burrow {

/// Purges and settings changes on all listeners, operators' native requests, refusals, and operators who read bodies.
void audit_requests(gateway_options& of, const std::shared_ptr<audit_log>& to);

} // namespace burrow
