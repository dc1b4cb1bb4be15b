// Completes responses from which a leader in another zone left out the large bodies. It reads them from the replica in
// the requester's zone, verifies them, and falls back to the leader. Pure: its owner sends the reads and supplies time.
//
// A body never changes, and its reference has its size and hash. Any replica's bytes will therefore do if they match.
#pragma once

#include "cluster/replica/effect.hpp"

#include <map>
#include <span>
#include <utility>
#include <vector>

namespace burrow {

/// Whether the bodies of this take can be read afterwards. Other takes may delete or move their messages, and only a
/// claim can be undone if a body is missing.
[[nodiscard]] bool allows_bodies_by_ref(const queue::take& what);
[[nodiscard]] std::vector<queue::body_ref> body_refs_of(std::span<const queue::message> messages);

class body_fetcher {
 public:
  /// A smaller body costs less than a second request.
  static constexpr std::uint32_t by_ref_above = 512;
  /// The leader is asked, too, if the zone's replica takes longer than this plus 1 ms per `bytes_per_ms`.
  static constexpr duration zone_patience{50};
  static constexpr std::uint64_t bytes_per_ms = 100'000;
  static constexpr duration read_timeout{5'000};
  /// How long a replica is not used after an error, a timeout or wrong bytes.
  static constexpr duration avoid_for{5'000};

  struct sources {
    shard_id shard;
    node_id zone_replica; ///< 0 = none
    node_id leader;
  };
  struct read {
    node_id node;
    shard_id shard;
    body_read what;
  };
  struct finished {
    std::uint64_t number = 0;
    /// Verified, one per reference. Empty if one of them was not found: its message is gone, or the leader is.
    std::vector<shared_bytes> bodies;
    std::size_t from_zone = 0, from_leader = 0;
  };
  struct output {
    std::vector<read> reads;
    std::vector<correlation_id> timed_out; ///< their results are no longer needed
    std::vector<finished> fetches;
  };

  /// False while the replica has an overdue read, so a short stall does not send `avoid_for` of traffic across zones.
  [[nodiscard]] bool is_usable(duration now, node_id replica, shard_id shard) const;
  /// Fetches the elements of `bodies` that are not present; there must be one. Ends in exactly one `finished`.
  void start(duration now, std::uint64_t number, const sources& from, std::vector<queue::body_ref> refs,
             std::vector<shared_bytes> bodies);
  /// The result of a read, or why it could not be sent. Ignored if the read has timed out.
  void received(duration now, bodies_effect result);
  /// Call it regularly while has_reads().
  void tick(duration now);
  [[nodiscard]] bool has_reads() const { return !reads_.empty(); }
  [[nodiscard]] output take_output() { return std::exchange(output_, {}); }

 private:
  using replica_key = std::pair<node_id, shard_id>;
  struct fetch {
    sources from;
    std::vector<queue::body_ref> refs;
    finished result;
    bool leader_asked = false;
  };
  struct open_read {
    std::uint64_t fetch = 0;
    replica_key replica;
    std::vector<std::size_t> positions; ///< in the fetch's `refs`
    duration due, expires;
    bool to_leader = false, overdue = false;
  };
  struct replica_trouble {
    std::size_t overdue_reads = 0;
    duration avoided_until{0};
  };

  void send(duration now, fetch& f, bool to_leader);
  /// Copies the matching bodies into the fetch. Returns false if the replica sent anything wrong.
  [[nodiscard]] static bool accept(fetch& f, const open_read& from, std::vector<shared_bytes> bodies);

  std::map<std::uint64_t, fetch> fetches_;
  std::map<correlation_id, open_read> reads_; ///< a read may outlive its fetch
  std::map<replica_key, replica_trouble> troubles_;
  correlation_id last_read_;
  output output_;
};

} // namespace burrow
