// The machine version that a command needs. An older program would ignore the parts that it does not know, and its
// replica would diverge, so such a command is not logged until the upgrade to that version is finalized.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <cstdint>

namespace burrow::queue {

[[nodiscard]] std::uint16_t version_needed(const action& command);
/// Removes the parts of version_0_10 that no client has asked for. The command then has its result of 0.9.0.
void remove_optional_parts(action& command);

} // namespace burrow::queue
