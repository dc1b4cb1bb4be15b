#include "cluster/replica/read_turns.hpp"

#include <algorithm>
#include <utility>

namespace burrow {

const tenant_id& tenant_of(const queue::query& query) {
  const auto* const listing = std::get_if<queue::list_queues>(&query.what);
  return listing != nullptr ? listing->tenant : query.queue.tenant;
}

void read_turns::add_first_of(read_list& from) {
  read_list& untried = lines_[tenant_of(from.front().what.what)].untried;
  untried.splice(untried.end(), from, from.begin());
}

void read_turns::begin_turn(duration now) {
  // The pause counts from here, because the interrupted turn knew only the time at which it began.
  if (std::exchange(is_interrupted_, false)) {
    pause_end_ = now + duration{1};
    ++pauses_;
  }
  if (pause_end_ && *pause_end_ <= now) pause_end_.reset();
  pairs_left_ = bounds_.pairs_max;
}

bool read_turns::may_load(const line& reads) const {
  return loading_ < bounds_.loading_max && reads.loading.size() < bounds_.tenant_loading_max;
}

std::optional<read_turns::choice> read_turns::first_in(line_map::iterator tenant) const {
  line& reads = tenant->second;
  const auto loaded = std::ranges::find_if(reads.loading, [](const waiting_read& one) { return !one.loads.loading; });
  if (loaded != reads.loading.end()) return choice{tenant, &reads.loading, loaded};
  if (!reads.awaiting_load.empty() && may_load(reads))
    return choice{tenant, &reads.awaiting_load, reads.awaiting_load.begin()};
  if (!reads.untried.empty()) return choice{tenant, &reads.untried, reads.untried.begin()};
  return std::nullopt;
}

waiting_read* read_turns::next(const std::function<bool(const tenant_id&)>& is_held_back) {
  if (pause_end_) return nullptr;
  auto tenant = next_line_;
  for (std::size_t passed = 0; passed < lines_.size(); ++passed, ++tenant) {
    if (tenant == lines_.end()) tenant = lines_.begin();
    const auto found = is_held_back(tenant->first) ? std::nullopt : first_in(tenant);
    if (!found) continue;
    is_interrupted_ = pairs_left_ == 0;
    if (is_interrupted_) return nullptr;
    next_line_ = std::next(tenant);
    current_ = *found;
    return &*current_.read;
  }
  return nullptr;
}

bool read_turns::wait_for_load() {
  line& reads = current_.tenant->second;
  if (current_.list == &reads.loading) return true;
  const bool loads = may_load(reads);
  read_list& target = loads ? reads.loading : reads.awaiting_load;
  target.splice(target.end(), *current_.list, current_.read);
  if (loads) ++loading_;
  return loads;
}

question read_turns::finish() {
  line& reads = current_.tenant->second;
  if (current_.list == &reads.loading) --loading_;
  question done = std::move(current_.read->what);
  current_.list->erase(current_.read);
  if (reads.untried.empty() && reads.awaiting_load.empty() && reads.loading.empty()) lines_.erase(current_.tenant);
  return done;
}

void read_turns::move_all_to(read_list& out) {
  for (auto& [tenant, reads] : lines_)
    for (read_list* const list : {&reads.untried, &reads.awaiting_load, &reads.loading}) out.splice(out.end(), *list);
  lines_.clear();
  next_line_ = lines_.end();
  loading_ = 0;
  is_interrupted_ = false;
  pause_end_.reset();
}

} // namespace burrow
