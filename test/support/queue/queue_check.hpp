// Reads a whole state of the queue machine and says what in it does not fit together: counters, ready keys, deadlines,
// names, tenants, bodies. Slow and plain on purpose; written against the layout in cluster/queue/records/records.hpp.
#pragma once

#include "cluster/queue/records/records.hpp"
#include "test/support/cluster/map_view.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace burrow::test {

using body_name = std::pair<std::uint64_t, std::uint32_t>; ///< log index and number of a body

/// What is wrong with the state, one line each; empty = nothing. `bodies`: those that must be referred to, each once.
[[nodiscard]] std::string check_state(const map_view& state, const std::set<body_name>& bodies);

struct groups_check {
  std::string wrong;                        ///< one line each
  std::set<std::string> keys;               ///< records of groups and followers that there must be
  std::set<std::string> alone;              ///< keys of messages in line
  std::map<std::string, std::string> turns; ///< keys of groups in line, and whose they are
};
/// Whether a message stands in line by its group.
[[nodiscard]] bool has_mode(const queue::queue_record& r, const queue::message& m);
/// `messages`: all of the queue that do and do not wait to move, by place.
[[nodiscard]] groups_check check_groups(const map_view& state, const queue::queue_record& r,
                                        const std::vector<queue::message>& messages);

/// Each queue whose messages are indexed anew is known to its shard, and no other.
[[nodiscard]] std::string check_regrouping(const map_view& state);
/// Each id that is stored once is looked at when its time is over.
[[nodiscard]] std::string check_ids(const map_view& state);
/// Each tally agrees with the records of its parts, and each live part with its message.
[[nodiscard]] std::string check_parts(const map_view& state);

struct subscriptions_check {
  std::string wrong;                            ///< one line each
  std::map<std::string, std::string> deadlines; ///< pairs that the index of deadlines must have
  std::vector<tenant_id> tenants{};             ///< one for each subscription
};
/// Sources and delivery queues agree with the subscriptions, and shared bodies with their holders.
[[nodiscard]] subscriptions_check check_subscriptions(const map_view& state);

struct gateways_check {
  std::string wrong; ///< one line each
  instant due;       ///< when somebody must look for silent gateways at the latest
};
/// Each gateway's list names the pages that there are and what is in them.
[[nodiscard]] gateways_check check_gateways(const map_view& state);

} // namespace burrow::test
