// Reads what a listing does not say about a queue: its rates, the age of its messages and its settings. The lister
// and the view of one queue both use this reader, so their verdicts have the same inputs.
#pragma once

#include "node/admin/survey/survey.hpp"

#include <optional>
#include <vector>

namespace burrow {

class shard_client;

/// The record of a queue that is to be read without a listing.
[[nodiscard]] surveyed_queue unread_queue(const queue_ref& name, shard_id shard);

/// Sets `is_silent` on the queues that did not respond, and returns whether all did. Blocks its caller.
bool read_queue_details(const shard_client& shards, const std::vector<surveyed_queue*>& queues,
                        bool (*has_deny_policy)(const queue::settings&) = nullptr);

struct single_survey {
  survey related; ///< the queue, even if empty, with its dead-letter queue and busy or paused delivery queues
  std::optional<queue::settings> stored; ///< its settings, if it has any
};
/// Returns nothing if a shard did not respond. Blocks its caller.
[[nodiscard]] std::optional<single_survey> survey_one_queue(const shard_client& shards, const queue_ref& name,
                                                            bool keeps_dead_letters);

} // namespace burrow
