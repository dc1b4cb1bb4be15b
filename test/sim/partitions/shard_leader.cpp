#include "test/sim/partitions/shard_leader.hpp"

#include "cluster/base/assert.hpp"

#include <utility>

namespace burrow::partition_sim {

shard_leader::shard_leader(context& world, checkers& checks, shard_id id, node_id first)
    : world_(world)
    , checks_(checks)
    , log_(world, id)
    , node_(first) {}

void shard_leader::propose(proposal what) {
  BURROW_ASSERT(node_.value != 0);
  open_.push_back(std::move(what));
  last_commit_ = std::max(last_commit_, world_.now() + world_.draw(1ms, world_.setup.commit_max));
  world_.at(last_commit_, [this, proposed_in = term_] {
    if (proposed_in != term_) return;
    commit(true);
    after_entry();
  });
}

void shard_leader::commit(bool is_answered) {
  const proposal next = std::move(open_.front());
  open_.pop_front();
  const auto out = log_.apply(next.command, next.bodies);
  if (!out) return;
  checks_.applied({log_.id(), next.command, *out}, log_);
  if (!next.done) return;
  next.done(is_answered ? std::optional(out->replies.front()) : std::nullopt, !out->repeated.empty());
}

void shard_leader::depose() {
  node_ = {};
  ++term_;
  for (auto surviving = world_.chance.between(0, open_.size()); surviving > 0; --surviving) commit(false);
  for (const auto& lost : std::exchange(open_, {}))
    if (lost.done) lost.done(std::nullopt, false);
}

} // namespace burrow::partition_sim
