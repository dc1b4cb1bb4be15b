// How discarded messages and imminent expiry appear in the admin API. Pure.
#pragma once

#include "cluster/queue/types/discard_counts.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace burrow {

[[nodiscard]] std::string discard_note(const queue::discard_counts& counts);
[[nodiscard]] std::string expiry_note(const queue::expiry_forecast& next_expiry, instant now);
/// One sentence about what a queue has discarded and one about its next expiry, each only if there is something to say.
[[nodiscard]] std::vector<std::string> discard_notes(const queue::discard_counts& counts,
                                                     const queue::expiry_forecast& next_expiry, instant now);
[[nodiscard]] std::string subscription_discard_note(const std::string& id, const queue::discard_counts& counts);
/// Adds the members `discarded`, `last_discard`, `last_unexpected_discard`, `oldest_expires` and `notes`.
void put_discards(nlohmann::ordered_json& into, const queue::discard_counts& counts,
                  const queue::expiry_forecast& next_expiry, instant now);

} // namespace burrow
