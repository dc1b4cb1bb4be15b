// Phase 3: the disks of a healed group become slow, all of them or all but one. The leader must stay and commit, a
// transfer among three slow voters must reach its target, and a leader that crashes must be replaced.
#include "cluster/sim/world.hpp"

#include <algorithm>
#include <limits>

namespace burrow::sim {

void world::check_slow_disks() {
  auto* leader = leading();
  if (leader == nullptr || lost_any()) return; // phase 2 has judged that
  for (auto& h : hosts_) h.has_slow_disk = true;
  const bool are_all_slow = chance_.chance(600);
  if (!are_all_slow) any_host().has_slow_disk = false;

  const auto term = leader->core->status().term;
  const bool has_committed = commits_on_slow_disks();
  if (leading() != leader || leader->core->status().term != term)
    return found_.add("liveness", "a leader gives up, although the other disks are slow too");
  if (!has_committed) return found_.add("liveness", "a group with slow disks does not commit");

  const auto voters = leader->core->config().voters.size();
  // Of five voters, the three that know nothing of a transfer can elect one of themselves first.
  if (are_all_slow && voters == 3) check_slow_transfer(*leader);
  if (!found_.any() && voters >= 3) check_slow_failover(*leading());
}

/// Proposes for a few syncs, so that they overlap. An entry may wait for one sync, and then needs its own.
bool world::commits_on_slow_disks() {
  constexpr int proposals = 5;
  for (int i = 0; i < proposals; ++i) {
    propose();
    run_for(chance_.between(1, plan_.slow_sync));
  }
  const auto* const leader = leading();
  if (leader == nullptr) return false;
  const auto goal = leader->core->status().last;
  // With one entry in flight, each needs a sync of its own, and a voter may have to catch up first.
  const auto progress = [&] {
    auto sum = leader->state.index.value;
    for (const auto& follower : leader->core->followers()) sum += follower.match.value;
    return sum;
  };
  while (!found_.any() && leader->state.index < goal) {
    const auto before = progress();
    run_for(slow_election_max());
    if (progress() == before || leading() != leader) return false;
  }
  return true;
}

void world::check_slow_transfer(host& leader) {
  const auto& voters = leader.core->config().voters;
  auto& target = hosts_[voters[chance_.below(voters.size())].node.value - 1];
  const auto is_behind = [&](const raft::follower_progress& follower) {
    return follower.match < leader.core->status().last;
  };
  for (int i = 0; i < 1000 && std::ranges::any_of(leader.core->followers(), is_behind); ++i) run_for(plan_.slow_sync);
  run_for(4 * plan_.slow_sync); // a follower that is still writing does not campaign
  if (!leader.core->transfer(target.self.node)) return;
  input_done(leader);
  run_for(slow_election_max());
  if (leading() != &target) found_.add("liveness", "a transfer between slow disks misses its target");
}

void world::check_slow_failover(host& leader) {
  constexpr int elections_max = 10; // votes can be split
  propose();
  run_for(chance_.between(1, 4 * plan_.slow_sync));
  crash(leader);
  leader.paused_until = std::numeric_limits<micros>::max(); // it does not restart
  for (int i = 0; i < elections_max && leading() == nullptr; ++i) run_for(slow_election_max());
  if (leading() == nullptr) return found_.add("liveness", "a group with slow disks elects no leader");
  if (!commits_on_slow_disks()) return found_.add("liveness", "a new leader with slow disks does not commit");
  ++met_.slow_failovers;
}

/// A timeout and two votes, each of which may wait for another write.
micros world::slow_election_max() const {
  return 2 * tick_length * plan_.core.election_ticks_max + 8 * plan_.slow_sync;
}

} // namespace burrow::sim
