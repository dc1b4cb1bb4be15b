// The only node of a restored cluster: a real replica of each shard over one store. Writes and reads finish at once.
// The shards call each other directly, but some replies are lost.
#pragma once

#include "cluster/backup/manifest.hpp"
#include "cluster/base/random.hpp"
#include "cluster/replica/replica.hpp"
#include "cluster/sim/findings.hpp"
#include "cluster/storage/memory_store.hpp"

#include <map>

namespace burrow::sim {

class restored_node {
 public:
  restored_node(random& chance, findings& found)
      : chance_(chance)
      , found_(found) {}

  /// Restores the store, checks each shard against its hashes, and starts it.
  [[nodiscard]] result<void> restore(backup::target& from, const backup::manifest& backup);
  /// Both let time pass until the shard responds. A failure is a finding, and returns nothing.
  [[nodiscard]] std::optional<reply_effect> run(shard_id shard, queue::command command);
  [[nodiscard]] std::optional<queue::answer> ask(shard_id shard, queue::query query);
  void pass_time();
  [[nodiscard]] bool has_open_moves() const;

 private:
  struct caller {
    shard_id shard;
    correlation_id call;
  };

  /// Carries out effects until no replica has any.
  void settle();
  /// Returns whether a replica got an input.
  bool carry_out(shard_id shard, replica_effect& effect);
  void call(shard_id from, call_effect& effect);
  template <class Response>
  bool deliver(Response& response, std::optional<Response>& to_client);
  template <class Response>
  [[nodiscard]] bool await(const std::optional<Response>& response);

  random& chance_;
  findings& found_;
  memory_store store_;
  std::map<shard_id, replica> replicas_;
  clock_reading now_{duration{1000}, {}};
  std::uint64_t last_request_ = 0;
  std::map<correlation_id, caller> calls_; ///< by the number that a call has at its target
  std::optional<reply_effect> reply_;
  std::optional<answer_effect> answer_;
};

} // namespace burrow::sim
