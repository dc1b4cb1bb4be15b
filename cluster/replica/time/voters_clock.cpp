#include "cluster/replica/time/voters_clock.hpp"

#include "cluster/raft/raft_limits.hpp"
#include "cluster/replica/time/clock_steps.hpp"

#include <algorithm>

namespace burrow {

void voters_clock::heard(replica_id who, instant wall, const clock_reading& at) {
  for (auto& t : told_) {
    if (t.who == who) {
      t = {who, wall, at.steady};
      return;
    }
  }
  if (told_.size() == limits::raft_members_max) told_.erase(told_.begin());
  told_.push_back({who, wall, at.steady});
}

std::optional<instant> voters_clock::median(const raft::configuration& config, replica_id self,
                                            const clock_reading& at) const {
  std::vector<instant> walls;
  walls.reserve(config.voters.size());
  for (const auto& v : config.voters) {
    if (v.replica == self) {
      walls.push_back(at.wall);
      continue;
    }
    for (const auto& t : told_) {
      // By our steady clock since: whatever our own wall clock does meanwhile must not move theirs.
      if (t.who == v.replica && at.steady - t.at <= fresh) walls.push_back(t.wall + (at.steady - t.at));
    }
  }
  // Without a majority there is no median: a sleeping or isolated leader must not fall back on its own clock.
  if (walls.empty() || walls.size() * 2 <= config.voters.size()) return std::nullopt;
  // Of two clocks the lower one counts. It may be the wrong one; see agreed().
  const auto middle = walls.begin() + static_cast<std::ptrdiff_t>((walls.size() - 1) / 2);
  std::nth_element(walls.begin(), middle, walls.end());
  return *middle;
}

std::optional<instant> voters_clock::agreed(const raft::configuration& config, replica_id self,
                                            const clock_reading& at) const {
  const auto middle = median(config, self, at);
  if (!middle) return std::nullopt;
  std::size_t known = 0, close = 0;
  for (const auto& voter : config.voters) {
    const auto report = std::ranges::find(told_, voter.replica, &told::who);
    const bool is_own = voter.replica == self;
    if (!is_own && (report == told_.end() || at.steady - report->at > fresh)) continue;
    ++known;
    close += clocks_agree(is_own ? at.wall : report->wall + (at.steady - report->at), *middle) ? 1 : 0;
  }
  return close * 2 > config.voters.size() || (known == config.voters.size() && known >= 3) ? middle : std::nullopt;
}

} // namespace burrow
