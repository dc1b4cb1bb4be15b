#include "actors/gateway/server/recent_takers.hpp"

#include <algorithm>

namespace burrow {

void recent_takers::note_worker(entry& queue, const taking& take) {
  auto& workers = queue.workers;
  if (const auto known = workers.find(take.worker); known != workers.end()) {
    known->second.last = std::max(known->second.last, take.at);
    return;
  }
  if (workers.size() >= workers_min) {
    const auto oldest = std::ranges::min_element(workers, {}, [](const auto& one) { return one.second.last; });
    const bool has_stopped = oldest->second.last + idle_silence_max <= take.at;
    if (has_stopped || workers.size() >= workers_max || worker_count_ >= node_workers_max) {
      queue.forgotten = std::max(queue.forgotten, oldest->second.last);
      workers.erase(oldest);
      --worker_count_;
    }
  }
  workers.emplace(take.worker, sighting{std::string(take.who), std::string(take.client), take.at});
  ++worker_count_;
}

/// A quarter of the queues at once, since a take may wait for this. The accounts with most of them give up those that
/// were taken from longest ago, so none pushes out the others'.
void recent_takers::make_room() {
  struct line {
    std::map<hash128, entry>::iterator at;
    std::size_t newer = 0; ///< of the same account
  };
  std::vector<line> all;
  for (auto at = queues_.begin(); at != queues_.end(); ++at) all.push_back({at});
  const auto account = [](const line& x) -> const std::string& { return x.at->second.name.tenant; };
  const auto last = [](const line& x) { return x.at->second.last; };
  std::ranges::sort(all, [&](const line& a, const line& b) {
    return account(a) != account(b) ? account(a) < account(b) : last(a) > last(b);
  });
  for (std::size_t i = 1; i < all.size(); ++i)
    if (account(all[i]) == account(all[i - 1])) all[i].newer = all[i - 1].newer + 1;
  std::ranges::sort(
      all, [&](const line& a, const line& b) { return a.newer != b.newer ? a.newer > b.newer : last(a) < last(b); });
  for (std::size_t i = 0; i < all.size() / 4; ++i) {
    forgotten_ = std::max(forgotten_, last(all[i]));
    worker_count_ -= all[i].at->second.workers.size();
    queues_.erase(all[i].at);
  }
}

void recent_takers::note(const queue_ref& queue, const taking& what) {
  const auto name = name_hash(queue);
  const std::lock_guard lock{mutex_};
  auto found = queues_.find(name);
  if (found == queues_.end()) {
    if (queues_.size() >= queues_max) make_room();
    found = queues_.emplace(name, entry{queue, name_hash({queue.tenant, {}}), forgotten_}).first;
  }
  found->second.last = what.at;
  if (!what.worker.empty()) note_worker(found->second, what);
  if (what.messages == 0 && what.claim.claim == claim_id{}) return;
  auto& all = found->second.takers;
  auto one = std::ranges::find_if(all, [&](const taker& t) { return t.client == what.client && t.who == what.who; });
  if (one == all.end()) {
    if (all.size() >= takers_max) {
      const auto oldest = std::ranges::min_element(all, {}, &taker::last);
      if (oldest->has_unnamed_takes) found->second.forgotten = std::max(found->second.forgotten, oldest->last);
      all.erase(oldest);
    }
    all.push_back({std::string(what.who), std::string(what.client), what.at, what.at, 0, {}});
    one = std::prev(all.end());
  }
  one->last = what.at;
  one->messages += what.messages;
  one->has_unnamed_takes = one->has_unnamed_takes || what.worker.empty();
  if (what.claim.claim != claim_id{}) *std::ranges::min_element(one->claims, {}, &held::until) = what.claim;
}

std::vector<recent_takers::taker> recent_takers::of(const hash128& queue) const {
  const std::lock_guard lock{mutex_};
  const auto found = queues_.find(queue);
  return found == queues_.end() ? std::vector<taker>{} : found->second.takers;
}

recent_takers::worker_list recent_takers::workers_of(const hash128& scope) const {
  worker_list list;
  std::map<std::string_view, std::size_t> positions; // its keys are valid under the lock
  std::unique_lock lock{mutex_};
  if (!queues_.contains(scope)) list.forgotten = forgotten_;
  for (const auto& [hash, queue] : queues_) {
    if (hash != scope && queue.account_hash != scope) continue;
    list.forgotten = std::max(list.forgotten, queue.forgotten);
    for (const auto& [name, seen] : queue.workers) {
      const auto [position, is_new] = positions.try_emplace(name, list.workers.size());
      if (is_new) list.workers.push_back({name, seen.who, seen.client, seen.last});
      worker& one = list.workers[position->second];
      one.last = std::max(one.last, seen.last);
      one.queues.push_back(queue.name.queue);
    }
  }
  lock.unlock();
  std::ranges::stable_sort(list.workers, std::ranges::greater{}, &worker::last);
  return list;
}

} // namespace burrow
