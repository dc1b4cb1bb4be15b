// Joins the operations of pipelined requests into one, and splits its outcome again. Pure.
//
// Separate operations of one queue can overtake each other: each is retried by itself after a change of leader or near
// an account's limit. The items of one operation cannot, so merging keeps their order on any node.
#pragma once

#include "actors/gateway/api/dialect.hpp"

#include <cstddef>

namespace burrow {

/// Whether the plan is an insert or removal whose items do not depend on being alone in their operation.
[[nodiscard]] bool is_mergeable(const plan& request);

/// The number of items or targets. This and the next two need operations of plans that are is_mergeable().
[[nodiscard]] std::size_t item_count(const operation& what);
/// Whether both are of one kind and one queue, and fit into one operation.
[[nodiscard]] bool can_merge(const operation& first, const operation& next);
/// Moves the items and bodies of `next` to the end of `first`.
void merge_into(operation& first, operation& next);

/// Removes the results of the last `count` items from `merged` and returns them. A failure of the whole is copied.
[[nodiscard]] operation_result split_off(operation_result& merged, std::size_t count);

} // namespace burrow
