// Clients that fetch bodies by reference. Any node can be their zone's replica, also one that is cut off, lags, holds
// entries of a former leader or installs a snapshot. The history records the leader's response; the fetch follows it.
#include "cluster/codec/log_codec.hpp"
#include "cluster/sim/replicas/replica_world.hpp"

#include <algorithm>

namespace burrow::sim {

std::uint32_t replica_world::by_ref_above(const operation& op) const {
  if (op.query) return std::holds_alternative<queue::list_messages>(op.query->what) ? plan_.by_ref_above : 0;
  const auto* const take = std::get_if<queue::take>(&op.command->what);
  return take != nullptr && allows_bodies_by_ref(*take) ? plan_.by_ref_above : 0;
}

void replica_world::fetch_bodies(const operation& op, const replica_node& leader,
                                 std::span<const queue::message> messages, std::vector<shared_bytes> included) {
  auto refs = body_refs_of(messages);
  bodies_.responded(fetcher_time(), op.number, refs, included, plan_.by_ref_above, found_);
  if (std::ranges::all_of(included, &shared_bytes::present)) return bodies_.delivered(op.number, included, found_);
  const body_fetcher::sources from{op.shard, nodes_[chance_.below(nodes_.size())].id, leader.id};
  fetcher_.start(fetcher_time(), op.number, from, std::move(refs), std::move(included));
  flush_fetcher();
}

/// Clients almost never find a replica that has another entry at the index of a body. So whenever an entry is committed
/// while there is such a replica, its bodies are fetched from that one.
void replica_world::fetch_from_divergent(const replica_slot& applier, log_index index, std::string_view record) {
  const auto shard = applier.shard.value - 1U;
  const auto divergent = std::ranges::find_if(nodes_, [&](const replica_node& n) {
    const auto chain = n.slots[shard].durable.chain_at(index);
    return n.up && chain != 0 && chain != shards_[shard].chain.at(index.value);
  });
  if (divergent == nodes_.end()) return;
  const auto entry = codec::decode_entry(applier.shard, index, record);
  std::vector<queue::body_ref> refs;
  for (std::uint32_t n = 0; n < entry->payload.bodies.size(); ++n) {
    const auto& body = entry->payload.bodies[n];
    if (body.size > plan_.by_ref_above) refs.push_back({index, n, body.size, body.hash});
  }
  if (refs.empty()) return;
  const auto number = ++last_operation_;
  std::vector<shared_bytes> none(refs.size());
  bodies_.responded(fetcher_time(), number, refs, none, plan_.by_ref_above, found_);
  const body_fetcher::sources from{applier.shard, divergent->id, applier.self.node};
  fetcher_.start(fetcher_time(), number, from, std::move(refs), std::move(none));
  flush_fetcher();
}

void replica_world::flush_fetcher() {
  auto out = fetcher_.take_output();
  for (const auto id : out.timed_out) body_reads_.erase(id);
  for (auto& read : out.reads) {
    const auto id = read.what.from;
    // A late read lets deletions and truncations overtake it.
    const auto delay = chance_.chance(100) ? chance_.between(1, 500) * ms : chance_.between(50, 2 * ms);
    schedule(delay, kind::body_read, 0, 0, id.value);
    body_reads_.emplace(id, std::move(read));
  }
  for (const auto& fetched : out.fetches) {
    met_.bodies_from_zone += fetched.from_zone;
    met_.bodies_from_leader += fetched.from_leader;
    if (fetched.bodies.empty()) ++met_.body_fetches_failed;
    bodies_.delivered(fetched.number, fetched.bodies, found_);
  }
  if (fetcher_.has_reads() && !std::exchange(fetcher_ticks_, true)) schedule(25 * ms, kind::body_tick);
}

void replica_world::deliver_body_read(correlation_id id) {
  const auto at = body_reads_.find(id);
  if (at == body_reads_.end()) return;
  auto& n = nodes_[at->second.node.value - 1];
  auto& s = n.slots[at->second.shard.value - 1U];
  if (!n.up || !s.core) {
    bodies_effect refusal{id, errc::unavailable};
    return carry_out(n, s, refusal);
  }
  if (now_ < n.paused_until) return schedule(n.paused_until - now_, kind::body_read, 0, 0, id.value);
  const auto status = s.core->status();
  if (status.installing || status.switching) ++met_.body_reads_during_installs;
  s.core->read_bodies(clock_of(n), at->second.what);
  input_done(n, s);
}

void replica_world::tick_fetcher() {
  fetcher_ticks_ = false;
  fetcher_.tick(fetcher_time());
  flush_fetcher();
  bodies_.check_time(fetcher_time(), found_);
}

void replica_world::carry_out(replica_node&, replica_slot&, bodies_effect& e) {
  const auto read = body_reads_.extract(e.to);
  for (std::size_t i = 0; !read.empty() && i < e.bodies.size(); ++i) {
    if (!e.bodies[i].present())
      ++met_.bodies_missed;
    else if (hash_of(e.bodies[i].view()) != read.mapped().what.refs.at(i).hash)
      ++met_.bodies_wrong;
  }
  fetcher_.received(fetcher_time(), std::move(e));
  flush_fetcher();
}

} // namespace burrow::sim
