// The traits of the operations that the dispatcher carries out itself. The columns are explained in
// cluster/queue/types/operation_traits.hpp.
#pragma once

#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/routing/operation.hpp"

namespace burrow::queue {

// clang-format off
BURROW_OPERATION(delete_queues,  writes, on_account, refused_next, runs_again, no_growth, not_logged);
BURROW_OPERATION(delete_tenants, writes, on_account, refused_next, runs_again, no_growth, not_logged);
BURROW_OPERATION(read_limits,    reads,  on_account, refused_next, runs_again, no_growth, not_logged);
// clang-format on

} // namespace burrow::queue
