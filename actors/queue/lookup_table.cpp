#include "actors/queue/lookup_table.hpp"

#include "cluster/base/assert.hpp"

namespace burrow {

void lookup_table::add(key lookup, origin from, std::string job_id) {
  if (!job_id.empty()) by_job_.emplace(job_id, lookup);
  by_origin_[from] = lookup;
  line_.insert(lookup);
  entries_.emplace(lookup, entry{from, std::move(job_id)});
}

void lookup_table::remove(key lookup) {
  const auto node = entries_.extract(lookup);
  BURROW_ASSERT(!node.empty());
  const entry& state = node.mapped();
  leave_stage(lookup, state);
  by_origin_.erase(state.from);
  by_job_.erase({state.job_id, lookup});
}

void lookup_table::leave_stage(key lookup, const entry& state) {
  if (state.at == stage::in_line)
    line_.erase(lookup);
  else if (state.at == stage::held)
    held_.erase({state.until, lookup});
  else
    --reads_;
}

std::optional<lookup_table::key> lookup_table::start_read() {
  if (line_.empty() || reads_ == reads_max) return std::nullopt;
  const key lookup = line_.extract(line_.begin()).value();
  entries_.at(lookup).at = stage::reading;
  ++reads_;
  return lookup;
}

void lookup_table::hold(key lookup, duration until) {
  entry& state = entries_.at(lookup);
  const bool was_woken = state.at == stage::woken_while_reading;
  BURROW_ASSERT(was_woken || state.at == stage::reading);
  leave_stage(lookup, state);
  state.at = stage::held;
  state.until = until;
  held_.emplace(until, lookup);
  if (was_woken) wake(lookup);
}

void lookup_table::wake(key lookup) {
  entry& state = entries_.at(lookup);
  if (state.at == stage::reading) state.at = stage::woken_while_reading;
  if (state.at != stage::held) return;
  leave_stage(lookup, state);
  state.at = stage::in_line;
  line_.insert(lookup);
}

void lookup_table::wake_job(const std::string& job_id) {
  for (auto next = by_job_.lower_bound({job_id, 0}); next != by_job_.end() && next->first == job_id; ++next)
    wake(next->second);
}

bool lookup_table::wake_request(origin from) {
  const auto found = by_origin_.find(from);
  if (found == by_origin_.end()) return false;
  wake(found->second);
  return true;
}

void lookup_table::wake_due(duration now) {
  while (!held_.empty() && next_due() <= now) wake(held_.begin()->second);
}

void lookup_table::wake_all() {
  for (const auto& [lookup, state] : entries_) wake(lookup);
}

} // namespace burrow
