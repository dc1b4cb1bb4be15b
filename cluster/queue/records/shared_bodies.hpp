// A message and its copies refer to one stored body. A key counts the references, and the last one takes the body.
#pragma once

#include "cluster/queue/records/draft.hpp"

#include <cstdint>
#include <vector>

namespace burrow::queue {

/// Starts the count for a body of the current entry.
void share_body(draft& state, const body_ref& body, std::uint64_t holders);
/// Counts one more reference. For a state that is being rebuilt.
void add_holder(draft& state, const body_ref& body);
/// Counts off the shared ones among `released`, and removes those from it that still have a holder. It runs once, at
/// the end of an entry, so that all counts that are not in memory are loaded together. Check state.ok().
void release_shared_bodies(draft& state, std::vector<body_ref>& released);

} // namespace burrow::queue
