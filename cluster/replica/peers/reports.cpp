#include "cluster/replica/peers/reports.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t noted_max = 8;

} // namespace

void peer_reports::note_state() {
  const auto every = in_.options.bounds.hash_every;
  if (!in_.has_peers() || every == 0 || in_.applied.index.value % every != 0) return;
  noted_.push_back({in_.applied.index, in_.applied.state_hash});
  if (noted_.size() > noted_max) noted_.pop_front();
}

void peer_reports::tell_own(bool disk_is_low) {
  raft::report about;
  about.wall = in_.now.wall;
  about.disk_free = disk_is_low ? 0 : in_.source.space().free;
  if (!noted_.empty()) {
    about.hash_index = noted_.back().index;
    about.state_hash = noted_.back().hash;
  }
  in_.core.tell(about);
}

result<void> peer_reports::heard(const raft::reported& r) {
  in_.clocks.heard(r.who.replica, r.about.wall, in_.now);
  if (reports_.size() < limits::raft_members_max || reports_.count(r.who.replica) > 0) {
    reports_[r.who.replica] = r.about;
  }
  return in_.serves ? compare(r) : result<void>{};
}

// Equal indices must have equal states. Two that agree against us are right: then it is we who are damaged.
result<void> peer_reports::compare(const raft::reported& r) {
  const bool differs = std::any_of(noted_.begin(), noted_.end(), [&](const noted_state& ours) {
    return ours.index == r.about.hash_index && ours.hash != r.about.state_hash;
  });
  if (!differs) return {};
  for (const auto& [who, about] : reports_) {
    const bool agrees = about.hash_index == r.about.hash_index && about.state_hash == r.about.state_hash;
    if (who == r.who.replica || !agrees) continue;
    return error{errc::corrupt, "the state at entry " + std::to_string(about.hash_index.value) +
                                    " differs from that of two other replicas"};
  }
  in_.effects.push_back(distrust_effect{r.who, distrust_effect::reason::diverged, r.about.hash_index});
  return {};
}

/// Each node goes by marks of its own (settings), and says 0 while it is low.
bool peer_reports::most_are_low() const {
  const auto& voters = in_.core.config().voters;
  const auto low = std::count_if(voters.begin(), voters.end(), [&](const raft::member& v) {
    const auto at = reports_.find(v.replica);
    return at != reports_.end() && at->second.disk_free == 0;
  });
  return static_cast<std::size_t>(low) * 2 > voters.size();
}

} // namespace burrow
