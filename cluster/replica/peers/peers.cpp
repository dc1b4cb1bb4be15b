// What other replicas of the shard say.
#include "cluster/replica/impl.hpp"

#include <algorithm>

namespace burrow {

void replica::received(clock_reading now, peer_content message) {
  auto& r = *impl_;
  r.advance_time(now);
  if (r.damaged) return;
  if (auto* const m = std::get_if<raft::peer_message>(&message)) return r.received(std::move(*m));
  auto& bulk = std::get<bulk_message>(message);
  if (bulk.to.replica != r.record.replica) return;
  if (const auto* const ask = std::get_if<pull_request>(&bulk.what)) return r.sender.received(bulk.from, *ask);
  r.receiver.received(bulk.from, std::get<pull_chunk>(std::move(bulk.what)));
}

/// Each entry is decoded once, here: what cannot be applied later must not come into the log. What we could not hold is
/// dropped, as the network might have done: its sender asks again.
void replica::impl::received(raft::peer_message m) {
  auto* const append = std::get_if<raft::append_request>(&m.what);
  if (append != nullptr && !append->entries.empty()) {
    const auto is_readable = [](raft::entry& e) { return decode_payload(e).ok(); };
    if (to_apply.bytes > limits::apply_backlog_bytes_max ||
        !std::all_of(append->entries.begin(), append->entries.end(), is_readable)) {
      ++counted.messages_dropped;
      return;
    }
    active = now.steady;
  }
  // A leader's time starts from the clocks in its votes. If they are old, the election must time out and be repeated.
  // A vote that is late because of the voter's disk is not old: its clock is read when it leaves, and so matches ours.
  const auto* const vote = std::get_if<raft::vote_answer>(&m.what);
  const bool is_vote = vote != nullptr && vote->granted && !vote->pre;
  if (is_vote && now.steady - outbox.votes_requested_at() > clock_report_delay_max &&
      std::chrono::abs(now.wall - vote->about.wall) > clock_report_delay_max) {
    ++counted.messages_dropped;
    return;
  }
  reports.tell_own(disk_is_low);
  core.step(m);
}

void replica::impl::take_reports(const raft::raft_output& out) {
  for (const auto& r : out.reports) {
    if (auto fine = reports.heard(r); !fine) fail(fine.error());
  }
  for (const auto& m : out.damaged) effects.push_back(distrust_effect{m, distrust_effect::reason::forgot, {}});
}

} // namespace burrow
