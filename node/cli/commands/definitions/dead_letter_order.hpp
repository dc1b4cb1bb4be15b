// The order in which `burrow apply` writes queue settings. The end of a chain of dead-letter rules comes first, so that
// old and new rules form no loop on the way. No I/O.
#pragma once

#include "node/cli/commands/definitions/definitions.hpp"

#include <map>
#include <string>

namespace burrow {

using queue_definitions = std::map<std::string, definitions::json>;

/// The wanted queues by the number of rules that will lead on from them. A chain can pass through rules that the file
/// omits. `plan` must already have its deletions of queues.
[[nodiscard]] std::multimap<std::size_t, std::string>
queues_by_hops(const queue_definitions& current, const queue_definitions& wanted, const apply_plan& plan);

} // namespace burrow
