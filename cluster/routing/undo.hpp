// Builds the commands that undo a claim whose response did not reach its client.
#pragma once

#include "cluster/routing/operation.hpp"

namespace burrow {

/// The idempotency key of an operation; empty = none.
[[nodiscard]] const std::string& key_of(const operation& what);

/// What undoes the claims that this step of a take shows, one for each claim, and forgets its key. Nothing undoes an
/// answer that was given before.
[[nodiscard]] std::vector<queue::unclaim> undo_of(const operation& what, const queue::take_reply& taken,
                                                  std::uint32_t step);

} // namespace burrow
