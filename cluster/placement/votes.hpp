// Counts, at the leader of one shard, which zones its requests come from. Votes are kept in memory and are no part of
// the replicated state: a new leader starts from nothing, which can delay a decision but never hasten one.
#pragma once

#include "cluster/placement/view.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace burrow::placement {

inline constexpr duration vote_window{10'000};
inline constexpr std::uint32_t votes_to_win_min = 50;    ///< of all zones together, per window
inline constexpr std::uint32_t account_votes_max = 1000; ///< per window and unit of weight
inline constexpr std::size_t account_queues_max = 4096;  ///< tracked per shard; the rest vote as if they had no `zone`
inline constexpr std::size_t vote_entries_max = 16'384;  ///< accounts and queues tracked per shard

/// What closing a window needs to know about the cluster.
struct vote_context {
  std::map<node_id, zone_id> node_zones;
  std::set<zone_id> voter_zones;                         ///< only these can lead the shard, so only these get votes
  std::function<std::uint32_t(const tenant_id&)> weight; ///< null: every account has weight 1
  bool follow = true;                                    ///< false: only queues with `zone` vote
};
[[nodiscard]] vote_context vote_context_of(const std::vector<raft::member>& voters,
                                           const std::vector<node_entry>& nodes);

/// A recently used queue that has the setting `zone`.
struct zoned_queue {
  queue_ref queue;
  zone_id zone;
  bool voted = false; ///< the last window includes its votes for that zone
};

class vote_counter {
 public:
  /// Counts one operation. `origin` is the node that the client called, or 0 if that is unknown.
  void count(const queue_ref& queue, node_id origin);

  /// Returns up to `limit` queues whose `zone` the caller must read and pass to set_zone(). A queue that gets no
  /// result is returned again in the next window.
  [[nodiscard]] std::vector<queue_ref> take_unread(std::size_t limit);
  void set_zone(const queue_ref& queue, std::optional<zone_id> zone);
  /// Call after the change was applied, so that the next read sees it.
  void settings_changed(const queue_ref& queue);

  /// The first call opens the first window. Later calls close the window once it is over.
  void advance(instant now, const vote_context& context);
  /// One entry for each zone with a voter; empty until the first window has closed.
  [[nodiscard]] const std::vector<zone_votes>& last_window() const { return last_window_; }
  [[nodiscard]] std::vector<zoned_queue> zoned_queues() const;

 private:
  using operations = std::map<node_id, std::uint64_t>; ///< by origin, in the open window
  enum class read_state : std::uint8_t { unread, reading, known };
  struct queue_entry {
    operations counts;
    std::optional<zone_id> zone;
    read_state state = read_state::unread;
    std::uint32_t idle_windows = 0;
    bool voted = false;
  };
  struct account_entry {
    std::map<std::string, queue_entry> queues;
    operations untracked; ///< on queues beyond the limits
  };
  struct tally {
    std::map<zone_id, std::uint64_t> votes;
    std::set<zone_id> by_setting;
  };

  [[nodiscard]] queue_entry* find_queue(const queue_ref& queue);
  [[nodiscard]] static tally close_account(account_entry& account, const vote_context& context);
  void forget_idle();
  void record(const tally& window, const vote_context& context);

  std::map<tenant_id, account_entry> accounts_;
  std::size_t entries_ = 0;
  std::optional<instant> window_end_;
  std::vector<zone_votes> last_window_;
};

} // namespace burrow::placement
