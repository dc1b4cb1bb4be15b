// The subscriptions, dead-letter rules and schedules whose names lead nowhere, for `burrow doctor`.
#pragma once

#include "node/admin/doctor/doctor.hpp"
#include "node/admin/survey/survey.hpp"

#include <vector>

namespace burrow {

/// A missing queue that its first message creates may just be drained, so it does not change the exit code.
[[nodiscard]] std::vector<finding> diagnose_references(const survey& all);

} // namespace burrow
