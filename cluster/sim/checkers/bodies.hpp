// Bodies by reference: each delivered body is the inserted one, whichever replica supplied it, and every fetch ends.
// That a miss damages no replica is checked with all other damage (replica_turn.cpp).
#pragma once

#include "cluster/replica/body_fetcher.hpp"
#include "cluster/sim/findings.hpp"

#include <map>
#include <vector>

namespace burrow::sim {

class bodies {
 public:
  void inserted(const std::vector<shared_bytes>& bytes);
  /// The leader responded to this operation. It must have left out exactly the bodies above `by_ref_above`.
  void responded(duration now, std::uint64_t number, const std::vector<queue::body_ref>& refs,
                 const std::vector<shared_bytes>& included, std::uint32_t by_ref_above, findings& found);
  /// The client gets these bodies. None: the fetch failed.
  void delivered(std::uint64_t number, const std::vector<shared_bytes>& bytes, findings& found);
  void check_time(duration now, findings& found) const;

 private:
  struct open_response {
    std::vector<queue::body_ref> refs;
    duration since;
  };
  std::map<hash128, shared_bytes> inserted_; ///< `acknowledged` checks that a message has the hash of its insert
  std::map<std::uint64_t, open_response> open_;
};

} // namespace burrow::sim
