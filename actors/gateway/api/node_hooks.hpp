// The functions through which the gateway hands an operation to the rest of the node. Code that only passes them on
// does not need the types of operations.
#pragma once

#include <functional>
#include <memory>

namespace burrow {

struct audited_operation;
struct operation;
struct operation_result;
struct partial_redrive;
namespace queue {
struct subscription_view;
}

/// Sends a sample to a webhook (plan::tested). `done` is called exactly once, on any thread, with an error or with a
/// subscription_reply whose item has only the last attempt.
using webhook_tester = std::function<void(const queue::subscription_view&, std::function<void(operation_result)> done)>;

/// Carries out a request of partial_redrive.hpp. `done` is called exactly once, from any thread.
using partial_redriver =
    std::function<void(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
                       std::function<void(operation_result)> done)>;

/// Takes what audited_operation.hpp selects. Called on an Asio thread, so it must not block.
using operation_sink = std::function<void(const audited_operation&)>;

} // namespace burrow
