// Tells the partition router where each shard leads. Of a shard that this node does not hold, it knows the leader only
// from responses, and a partition that the router avoids sends none. So what was heard counts for a short time, and
// then the shard map's preferred leader does.
#pragma once

#include "actors/forwarding/forward_net.hpp"
#include "cluster/routing/router.hpp"

#include <caf/actor_clock.hpp>

#include <map>
#include <memory>
#include <unordered_map>

namespace burrow {

class leader_view final : public partitioning::cluster_view {
 public:
  static constexpr duration response_valid_for{2'000};

  /// Without a `net`, every shard leads here.
  leader_view(std::shared_ptr<forward_net> net, const caf::actor_clock& clock)
      : net_(std::move(net))
      , clock_(clock) {}

  [[nodiscard]] partitioning::leader_location leader_of(shard_id shard) const override;
  [[nodiscard]] zone_id own_zone() const { return net_ ? net_->zone() : zone_id{}; }
  /// An operation that was sent to the shard has ended, so the table of leaders is up to date.
  void note_result(shard_id shard) { last_result_[shard] = clock_.now(); }

 private:
  /// Empty for a node that is not known.
  [[nodiscard]] zone_id zone_of(node_id node) const;

  std::shared_ptr<forward_net> net_;
  const caf::actor_clock& clock_;
  std::unordered_map<shard_id, caf::actor_clock::time_point> last_result_;
  mutable std::map<node_id, zone_id> zones_; ///< a copy of the table's, so that an insert takes no lock
  mutable std::uint64_t zones_version_ = 0;
};

} // namespace burrow
