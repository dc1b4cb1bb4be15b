// Who takes from which queue, and from where, as this node has answered them of late: the log knows a claim by its
// number alone. In memory, and bounded: claims that end last are kept, since people ask about those.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// Any thread.
class recent_takers {
 public:
  static constexpr std::size_t queues_max = 500, takers_max = 16, claims_max = 16;
  /// Workers of one queue. While all queues together have `node_workers_max`, each can still have `workers_min`.
  static constexpr std::size_t workers_min = 64, workers_max = 1000, node_workers_max = 20'000;
  /// A worker that has not polled for this long has stopped, unless it holds jobs.
  static constexpr duration idle_silence_max = std::chrono::minutes(2);

  struct held {
    claim_id claim; ///< 0 = none
    instant until;
    shard_id shard{}; ///< claim numbers repeat between partitions; 0 = the queue had one, its home
  };
  struct taker {
    std::string who;    ///< id of the key; empty: nobody was asked
    std::string client; ///< address
    instant first, last;
    std::uint64_t messages = 0;
    std::array<held, claims_max> claims{}; ///< in no order
    bool has_unnamed_takes = false;
  };
  /// One that has named itself. Its empty polls count too, so that an idle worker is seen.
  struct worker {
    std::string name, who, client;
    instant last;
    std::vector<std::string> queues{};
  };
  struct worker_list {
    std::vector<worker> workers{}; ///< the latest first
    instant forgotten{};           ///< it may lack workers, named or not, that were last heard at or before this time
  };
  struct taking {
    std::string_view who, client;
    held claim; ///< none: they were removed at once
    std::uint64_t messages = 0;
    instant at;
    std::string_view worker{};
  };

  void note(const queue_ref& queue, const taking& what);
  /// By the hash of its name, which is short enough to ask other nodes by.
  [[nodiscard]] std::vector<taker> of(const hash128& queue) const;
  /// With the hash of an account and an empty queue name, it covers all queues of that account.
  [[nodiscard]] worker_list workers_of(const hash128& scope) const;
  [[nodiscard]] static hash128 name_hash(const queue_ref& queue) { return hash_of(queue.tenant, queue.queue); }

 private:
  struct sighting {
    std::string who, client;
    instant last;
  };
  struct entry {
    queue_ref name;
    hash128 account_hash;
    instant forgotten; ///< as in worker_list
    instant last{};
    std::vector<taker> takers{};
    std::map<std::string, sighting, std::less<>> workers{};
  };
  void make_room();
  void note_worker(entry& queue, const taking& take);

  mutable std::mutex mutex_;
  std::map<hash128, entry> queues_;
  std::size_t worker_count_ = 0; ///< of all queues
  instant forgotten_;            ///< the last take from a queue that has made room for others
};

} // namespace burrow
