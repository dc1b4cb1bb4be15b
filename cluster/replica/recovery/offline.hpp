// A shard of a stopped node, run by hand: whatever it is told is written, applied and answered before the call returns.
// For commands that work on a data directory. Its time stands still at that of its state, so nothing falls due
// meanwhile. It never switches the machine version, so run only commands that its stored data implies it knows.
#pragma once

#include "cluster/replica/replica.hpp"

#include <map>
#include <memory>

namespace burrow {

class offline_replica {
 public:
  /// The replica has to be alone in its group, as reidentify_replica() leaves it.
  offline_replica(store& data, shard_id shard, node_id node)
      : data_(data) {
    options_.shard = shard;
    options_.self = node;
  }

  /// Leads, with all that its log holds applied. Errors: corrupt (the shard is damaged), io_failed.
  [[nodiscard]] result<void> start();
  /// Errors: those of the outcome; corrupt, io_failed.
  [[nodiscard]] result<queue::reply> run(queue::command what);
  [[nodiscard]] result<queue::answer> ask(queue::query what);
  /// Writes its state; the last index of the log, all of which is in it. Nothing may be called afterwards.
  [[nodiscard]] result<log_index> finish();

 private:
  result<void> pump();

  store& data_;
  replica_options options_;
  clock_reading now_;
  std::unique_ptr<replica> replica_;
  std::uint64_t last_correlation_ = 0;
  std::map<correlation_id, result<queue::reply>> replies_;
  std::map<correlation_id, result<queue::answer>> answers_;
};

} // namespace burrow
