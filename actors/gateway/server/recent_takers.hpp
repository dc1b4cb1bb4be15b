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
  static constexpr std::size_t queues_max = 500, takers_max = 16, claims_max = 16, workers_max = 64;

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
  };
  /// One that has named itself. Its empty polls count too, so that an idle worker is seen.
  struct worker {
    std::string name, who, client;
    instant last;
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
  [[nodiscard]] std::vector<worker> workers_of(const hash128& queue) const;
  [[nodiscard]] static hash128 name_hash(const queue_ref& queue) { return hash_of(queue.tenant, queue.queue); }

 private:
  struct entry {
    std::string account;
    std::vector<taker> takers;
    instant last;
    std::vector<worker> workers{};
  };
  void make_room();

  mutable std::mutex mutex_;
  std::map<hash128, entry> queues_;
};

} // namespace burrow
