// Counts the operations that this node carried out as a leader, by the node that their client called.
#include "actors/common/traffic_table.hpp"
#include "actors/gateway/router/dispatcher_state.hpp"

namespace burrow {

void dispatcher_state::count_vote(const request& r) const {
  const auto& net = options_.forward.net;
  if (!net || !net->traffic()) return;
  // Every dispatcher with a worker looks at every partition, wherever it takes.
  if (std::holds_alternative<queue::look>(r.what->what)) return;
  // The sender of a forwarded operation is its origin, so frames need no zone. One that took a detour has no origin.
  const auto origin = r.hops == 0 ? net->table().self() : r.hops == 1 ? r.asked_by : node_id{};
  net->traffic()->with(shard_of(*r.queue), [&](placement::vote_counter& counter) {
    counter.count(r.what->queue, origin);
    if (std::holds_alternative<queue::configure>(r.what->what)) counter.settings_changed(r.what->queue);
  });
}

} // namespace burrow
