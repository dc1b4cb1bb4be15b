// What administration asks the actors: one question to each shard, and the node's own state. Blocks its caller.
#pragma once

#include "actors/common/messages.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// Nothing if the actors did not answer in time.
[[nodiscard]] std::optional<node_status> ask_status(caf::actor_system& system, const caf::actor& supervisor);

/// How shards are reached: their replicas here, or, in a cluster, wherever they lead.
struct shard_reach {
  std::vector<caf::actor> shards;
  caf::actor router; ///< null: a lone node
};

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

/// Has a command logged, and waits for its reply. Error: timed_out, where perhaps it was done.
[[nodiscard]] result<queue::reply> order_one(caf::actor_system& system, const shard_reach& shards, shard_id shard,
                                             queue::command what);

struct account_holdings {
  std::uint64_t queues = 0, messages = 0, bytes = 0;
};
/// A page of all accounts of the node, in order of name, summed over the shards.
struct usage_page {
  std::map<std::string, account_holdings> accounts;
  std::string next;  ///< ask again after this name; empty = that was all
  bool exact = true; ///< every shard answered
};
[[nodiscard]] usage_page ask_usage(caf::actor_system& system, const shard_reach& shards, const std::string& after,
                                   std::uint32_t limit, bool include_empty = false);
/// The same of one account.
[[nodiscard]] usage_page ask_usage_of(caf::actor_system& system, const shard_reach& shards,
                                      const std::string& account);

} // namespace burrow
