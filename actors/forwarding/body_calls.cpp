#include "actors/forwarding/body_calls.hpp"

#include "actors/common/messages.hpp"

#include <caf/all.hpp>

#include <iterator>

namespace burrow {

body_calls::body_calls(caf::event_based_actor* self, forward_net& net, forward_calls& calls,
                       const caf::actor& supervisor)
    : self_(self)
    , net_(net)
    , calls_(calls) {
  self_->send(supervisor, get_replicas{caf::actor_cast<caf::actor>(self_)});
}

duration body_calls::now() const {
  return std::chrono::duration_cast<duration>(self_->clock().now().time_since_epoch());
}

bool body_calls::has_zone_replica(shard_id shard, node_id leader) const {
  return fetcher_.is_usable(now(), net_.table().zone_replica(shard, leader), shard);
}

void body_calls::fetch(std::uint64_t number, shard_id shard, node_id leader, std::vector<queue::body_ref> refs,
                       std::vector<shared_bytes> bodies) {
  const body_fetcher::sources from{shard, net_.table().zone_replica(shard, leader), leader};
  fetcher_.start(now(), number, from, std::move(refs), std::move(bodies));
}

errc body_calls::send(body_fetcher::read read) {
  if (read.node != net_.table().self())
    return calls_.ask({read.what.from.value | id_bit, read.node, read.shard, 1, body_fetcher::read_timeout}, read.what);
  if (read.shard.value >= replicas_.size() || !replicas_[read.shard.value]) return errc::unavailable;
  shard_work work;
  work.from = caf::actor_cast<caf::actor>(self_);
  work.body_reads.push_back(std::move(read.what));
  self_->send(replicas_[read.shard.value], std::move(work));
  return errc::ok;
}

std::vector<body_fetcher::finished> body_calls::flush() {
  std::vector<body_fetcher::finished> ended;
  // A read that cannot be sent produces more output: a read of the leader, and if that fails too, the fetch's end.
  for (bool failed = true; std::exchange(failed, false);) {
    auto out = fetcher_.take_output();
    for (const auto id : out.timed_out) calls_.forget(id.value | id_bit);
    std::ranges::move(out.fetches, std::back_inserter(ended));
    for (auto& read : out.reads) {
      const auto id = read.what.from;
      const auto problem = send(std::move(read));
      if (problem == errc::ok) continue;
      fetcher_.received(now(), {id, problem});
      failed = true;
    }
  }
  if (fetcher_.has_reads() && !std::exchange(ticking_, true))
    self_->delayed_send(self_, body_fetcher::zone_patience / 2, body_tick_atom::value);
  return ended;
}

void body_calls::received(std::uint64_t id, told result) {
  auto* const bodies = std::get_if<bodies_effect>(&result.what);
  if (bodies == nullptr) return lost(id); // a refusal
  bodies->to = {id & ~id_bit};
  received(std::move(*bodies));
}

void body_calls::lost(std::uint64_t id) { received(bodies_effect{{id & ~id_bit}, errc::unavailable}); }

void body_calls::tick() {
  ticking_ = false;
  fetcher_.tick(now());
}

} // namespace burrow
