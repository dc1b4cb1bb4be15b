// The parts of a job, which is found as for `why`. This uses the query of ~parts.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "cluster/queue/types/jobs/parts.hpp"
#include "node/admin/messages/message_lookup.hpp"

#include <nlohmann/json.hpp>

#include <variant>

namespace burrow {

struct part_choice {
  lookup_request parent;
  std::optional<queue::part_state> state{};
  std::uint32_t from = 0; ///< the first number
  std::size_t limit = queue::part_page_items_max;
};

/// The schema PartCounts.
[[nodiscard]] nlohmann::ordered_json parent_link_json(const queue::parent_link& link);

/// Returns the schema Parts. Blocks its caller.
[[nodiscard]] std::variant<nlohmann::ordered_json, problem> part_view(const message_scanner& scanner,
                                                                      const part_choice& choice);

} // namespace burrow
