// The wording that verdicts, message views and the CLI share for a job with parts.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/queue/types/jobs/part_links.hpp"

#include <string>
#include <string_view>

namespace burrow {

/// Such as `317 of 500 parts ended, 2 failed`.
[[nodiscard]] std::string part_counts_text(const queue::part_counts& counts);
/// The command that lists a parent's parts. An empty `state` selects all.
[[nodiscard]] std::string part_list_command(const queue_ref& holder, const std::string& id, std::string_view state);

} // namespace burrow
