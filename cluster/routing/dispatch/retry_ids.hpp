// Numbers the commands of one dispatcher, so that a shard returns the first reply to a command that is resent.
//
// A shard keeps the replies to a sequence of numbers from its oldest open number on, and at most
// limits::gateway_replies_max of them; beyond that it refuses. So ordinary commands have a sequence for each shard,
// where a slow shard holds back no other, and get a further one whenever the open numbers of all span `span_max`. A
// long poll stays open for up to two minutes, so it cannot share the sequences of ordinary commands. Polls use further
// sequences, called lanes, each with a short span of open numbers. Queues whose polls return quickly get lanes of their
// own; otherwise one idle poll after the other would block them all.
#pragma once

#include "cluster/base/random.hpp"
#include "cluster/queue/types/command.hpp"

#include <array>
#include <cstddef>
#include <set>
#include <unordered_map>
#include <vector>

namespace burrow::dispatching {

class retry_ids {
 public:
  static constexpr std::size_t lanes_max = 128, sequences_per_shard_max = 32;
  /// A lane grows beyond the first span only if there is no other. Each claim rewrites a record of that many entries.
  static constexpr std::uint64_t span_preferred = 16, span_max = 512;

  /// `seed` must differ between all dispatchers that a cluster ever has.
  explicit retry_ids(std::uint64_t seed);

  /// The id is valid on any shard.
  [[nodiscard]] queue::request_id for_command(shard_id shard);
  /// The gateway is 0 if all lanes are full.
  [[nodiscard]] queue::request_id for_poll(const queue_ref& name);
  /// The command will never be sent again. Does nothing if the gateway is 0.
  void release(const queue::request_id& id);
  /// Records whether a poll of the queue has just returned messages without a long wait.
  void note_poll(const queue_ref& name, bool was_quick);

 private:
  struct sequence {
    std::uint64_t gateway = 0, last = 0;
    std::set<std::uint64_t> open{};
    std::size_t busy_queue = 0; ///< of a lane: the hash of the queue that it serves; 0 = all queues that are not busy

    [[nodiscard]] queue::request_id next();
    [[nodiscard]] std::uint64_t span() const { return open.empty() ? 0 : last + 1 - *open.begin(); }
  };

  [[nodiscard]] sequence& add_sequence(std::vector<std::uint64_t>& gateways);
  [[nodiscard]] sequence& choose_lane(std::size_t busy_queue);

  random chance_;
  std::unordered_map<std::uint64_t, sequence> commands_;                      ///< by gateway
  std::unordered_map<std::uint16_t, std::vector<std::uint64_t>> gateways_of_; ///< by shard: its keys in `commands_`
  std::vector<sequence> lanes_;
  std::array<std::size_t, 256> busy_queues_{}; ///< a cache of hashes; a collision only costs lanes
};

} // namespace burrow::dispatching
