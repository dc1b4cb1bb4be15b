// The doctor's warning about topics that are close to their limit of subscriptions. Pure.
#pragma once

#include "node/admin/doctor/doctor.hpp"
#include "node/admin/survey/survey.hpp"

#include <vector>

namespace burrow {

/// Warns from 80 % of the limit.
[[nodiscard]] std::vector<finding> diagnose_full_topics(const queue_list& queues);

} // namespace burrow
