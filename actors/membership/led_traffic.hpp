// The placement actor's side of the vote: closes the windows of the shards that this node leads, and reads the setting
// `zone` of the queues in use. The reads are made here so that no request waits for them.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "cluster/replica/effect.hpp"

#include <map>
#include <vector>

namespace burrow {

class led_traffic {
 public:
  explicit led_traffic(traffic_options options)
      : o_(std::move(options)) {}

  /// Adds the shard's votes to its report. Call at every status of a shard that is led here.
  void add_votes(placement::shard_seen& report, const std::vector<placement::node_entry>& nodes, instant now);
  /// The shard is not led here.
  void forget(shard_id shard);

  /// Reads to send to the shard's replica. Their correlation ids are taken from `last_number`.
  [[nodiscard]] std::vector<question> settings_reads(shard_id shard, std::uint64_t& last_number);
  /// Ignores the results of other reads.
  void on_result(const answer_effect& result);

  [[nodiscard]] std::vector<queue_zone> queue_zones(const placement::map_order& known) const;

 private:
  traffic_options o_;
  std::map<shard_id, term> terms_; ///< of the shards that are led here
  std::map<std::uint64_t, std::pair<shard_id, queue_ref>> reads_;
};

} // namespace burrow
