// Refuses a subscription or a dead-letter rule that would let a subscription copy its own copies forever. Two changes
// at the same time can still form a loop; the machine ends that after queue::copy_hops_max copies.
#pragma once

#include "actors/dispatch/dispatcher_state.hpp"

#include <functional>

namespace burrow {

/// Follows dead-letter rules, and subscriptions that copy arrivals, from `first`. If they lead back to the queue of
/// `owner`, or a read fails, it finishes that call with the error. Otherwise it calls `proceed`.
void check_copy_loops(dispatcher_state& dispatcher, const call_ptr& owner, const std::string& first,
                      std::function<void(dispatcher_state&)> proceed);

/// For a subscription that copies arrivals to another queue; false if the call is none.
[[nodiscard]] bool start_arrival_subscription(dispatcher_state& dispatcher, const call_ptr& call);

} // namespace burrow
