// What became of a job that has left its queue. This uses the query and the rules of ~jobs.
#pragma once

#include "node/admin/messages/message_lookup.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

/// Both are empty if the queue keeps no endings.
struct ending_lookup {
  nlohmann::ordered_json ending{}; ///< the schema JobEnding, or null
  std::string summary{};           ///< how the job ended, or why it has no ending
};

/// Call it after the message was not found, so that a job that ends in between is not missed.
/// Blocks its caller. Error: not_leader, if a shard did not respond.
[[nodiscard]] result<ending_lookup> look_up_ending(const shard_client& shards, const lookup_request& request);

} // namespace burrow
