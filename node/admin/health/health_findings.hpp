// The verdicts on all queues, as findings of `burrow doctor`. Pure.
#pragma once

#include "node/admin/doctor/doctor.hpp"

#include <cstddef>
#include <vector>

namespace burrow {

struct survey;

/// Names `named_max` queues for each state, of each account in turn, and counts the others. Also reports what the
/// survey lacks. `all` is null if there is no survey yet.
[[nodiscard]] std::vector<finding> diagnose_queues(const survey* all, std::size_t named_max = 10);

} // namespace burrow
