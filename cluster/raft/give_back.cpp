// A single voter whose disk has lost synced writes. It was the whole quorum, so what it has lost was committed, and
// learners may still have it. Leading at once it would put other entries in their place. So it asks them as it would
// ask voters; one that has more campaigns, leads until the voter has everything, and resigns as any leader that does
// not vote.
#include "cluster/raft/quorum.hpp"
#include "cluster/raft/state.hpp"

#include <algorithm>

namespace burrow::raft {

bool raft::state::asks_learners() const { return lost_writes && alone() && !config().learners.empty(); }

void raft::state::note_learner(replica_id who, burrow::term last_term, log_index last) {
  std::erase_if(learner_logs, [&](const learner_log& l) { return l.who == who; });
  learner_logs.push_back({who, last_term, last});
}

/// Whether all learners are known and none has more: whoever leads first must have what any of them has committed.
bool raft::state::is_most(burrow::term last_term, log_index last) const {
  return std::ranges::all_of(config().learners, [&](const member& m) {
    const auto known = std::ranges::find(learner_logs, m.replica, &learner_log::who);
    return known != learner_logs.end() && std::pair(known->last_term, known->last) <= std::pair(last_term, last);
  });
}

/// Asked by a single voter, which asks nobody else, with a log that ends below ours. Only such a loss explains that.
bool raft::state::has_what_is_lost(const member& from, const vote_request& m) const {
  const bool learner = !is_voter(config(), options.self.replica) && is_alone(config(), from.replica);
  return m.pre && learner && !is_up_to_date(m) && can_lead() && !waits_for_disks();
}

} // namespace burrow::raft
