// Describes a purge, a settings change or a task as a line of the audit log. Pure.
#pragma once

#include "actors/gateway/api/audited_operation.hpp"
#include "node/base/files/audit.hpp"

#include <optional>

namespace burrow {

/// Nothing for the steps of a dialect that changed nothing, such as creating a queue that exists.
[[nodiscard]] std::optional<audit_event> audit_line_of(const audited_operation& done);

} // namespace burrow
