#include "actors/gateway/server/recent_takers.hpp"

#include <algorithm>

namespace burrow {
namespace {

void note_worker(std::vector<recent_takers::worker>& all, const recent_takers::taking& what) {
  using worker = recent_takers::worker;
  auto one = std::ranges::find(all, what.worker, &worker::name);
  if (one == all.end()) {
    const bool is_full = all.size() >= recent_takers::workers_max;
    one = is_full ? std::ranges::min_element(all, {}, &worker::last) : all.emplace(all.end());
    *one = {std::string(what.worker), std::string(what.who), std::string(what.client), what.at};
  }
  one->last = std::max(one->last, what.at);
}

} // namespace

/// A quarter of the queues at once, since a take may wait for this. The accounts with most of them give up those that
/// were taken from longest ago, so none pushes out the others'.
void recent_takers::make_room() {
  struct line {
    std::map<hash128, entry>::iterator at;
    std::size_t newer = 0; ///< of the same account
  };
  std::vector<line> all;
  for (auto at = queues_.begin(); at != queues_.end(); ++at) all.push_back({at});
  const auto account = [](const line& x) -> const std::string& { return x.at->second.account; };
  const auto last = [](const line& x) { return x.at->second.last; };
  std::ranges::sort(all, [&](const line& a, const line& b) {
    return account(a) != account(b) ? account(a) < account(b) : last(a) > last(b);
  });
  for (std::size_t i = 1; i < all.size(); ++i)
    if (account(all[i]) == account(all[i - 1])) all[i].newer = all[i - 1].newer + 1;
  std::ranges::sort(
      all, [&](const line& a, const line& b) { return a.newer != b.newer ? a.newer > b.newer : last(a) < last(b); });
  for (std::size_t i = 0; i < all.size() / 4; ++i) queues_.erase(all[i].at);
}

void recent_takers::note(const queue_ref& queue, const taking& what) {
  const auto name = name_hash(queue);
  const std::lock_guard lock{mutex_};
  auto found = queues_.find(name);
  if (found == queues_.end()) {
    if (queues_.size() >= queues_max) make_room();
    found = queues_.emplace(name, entry{queue.tenant, {}, {}}).first;
  }
  found->second.last = what.at;
  if (!what.worker.empty()) note_worker(found->second.workers, what);
  if (what.messages == 0 && what.claim.claim == claim_id{}) return;
  auto& all = found->second.takers;
  auto one = std::ranges::find_if(all, [&](const taker& t) { return t.client == what.client && t.who == what.who; });
  if (one == all.end()) {
    if (all.size() >= takers_max) all.erase(std::ranges::min_element(all, {}, &taker::last));
    all.push_back({std::string(what.who), std::string(what.client), what.at, what.at, 0, {}});
    one = std::prev(all.end());
  }
  one->last = what.at;
  one->messages += what.messages;
  if (what.claim.claim != claim_id{}) *std::ranges::min_element(one->claims, {}, &held::until) = what.claim;
}

std::vector<recent_takers::taker> recent_takers::of(const hash128& queue) const {
  const std::lock_guard lock{mutex_};
  const auto found = queues_.find(queue);
  return found == queues_.end() ? std::vector<taker>{} : found->second.takers;
}

std::vector<recent_takers::worker> recent_takers::workers_of(const hash128& queue) const {
  const std::lock_guard lock{mutex_};
  const auto found = queues_.find(queue);
  return found == queues_.end() ? std::vector<worker>{} : found->second.workers;
}

} // namespace burrow
