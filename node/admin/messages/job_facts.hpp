// What workers have reported about a job, as every view of a message shows it.
#pragma once

#include "cluster/queue/types/message.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

/// Nothing if `start` is no_instant.
[[nodiscard]] inline std::optional<duration> time_since(instant start, instant now) {
  return start == no_instant ? std::nullopt : std::optional{std::max(duration{0}, now - start)};
}

/// Adds the members that MessageSeen and Why share, as far as the job has them.
void put_job_facts(nlohmann::ordered_json& into, const queue::message& job, instant now);

} // namespace burrow
