// Queries and commands that administration sends to shards. They block their caller.
#pragma once

#include "cluster/replica/effect.hpp"
#include "node/admin/common/shard_reach.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

struct shard_question {
  shard_id shard;
  queue::query what;
  bool want_bodies = false;
};
/// Asks them all, some at a time. `take` hears each good answer, with the number of its question. False: not all were
/// answered, or not well.
bool ask_all(caf::actor_system& system, const shard_reach& shards, const std::vector<shard_question>& what,
             const std::function<void(std::size_t, answer_effect&)>& take);
/// One answer of the kind that is expected; nothing if there was none, or another.
template <class Answer>
std::optional<Answer> ask_one(caf::actor_system& system, const shard_reach& shards, shard_question what) {
  std::optional<Answer> out;
  ask_all(system, shards, {std::move(what)}, [&](std::size_t, answer_effect& a) {
    if (auto* const found = std::get_if<Answer>(&*a.outcome)) out = std::move(*found);
  });
  return out;
}

struct shard_proposal {
  shard_id shard;
  queue::command command;
  std::vector<shared_bytes> bodies{};
};
/// Returns a reply for each command. They may run in any order. After timed_out, a command may still have run.
[[nodiscard]] std::vector<result<queue::reply>> propose_all(caf::actor_system& system, const shard_reach& shards,
                                                            std::vector<shard_proposal> commands, duration patience);
/// Has a command logged, and waits for its reply. Error: timed_out, where perhaps it was done.
[[nodiscard]] result<queue::reply> order_one(caf::actor_system& system, const shard_reach& shards, shard_id shard,
                                             queue::command what);

} // namespace burrow
