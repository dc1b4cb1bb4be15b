#include "node/admin/queues/queue_history.hpp"

#include "node/admin/survey/survey.hpp"

#include <algorithm>
#include <functional>

namespace burrow {
namespace {

/// Rates are means of a minute, and a node that nobody watches looks once a minute: a point is good for so long.
constexpr duration point_good_for{75'000};

float mean_of(std::uint64_t in_60_s) { return static_cast<float>(in_60_s) / 60; }

} // namespace

history_point point_of(const surveyed_queue& q, instant now) {
  const auto oldest = q.waited(now).count() / 1000;
  const auto discarded = static_cast<float>(q.summary().discards.total().count);
  return {static_cast<float>(q.summary().visible),
          static_cast<float>(q.summary().delayed),
          static_cast<float>(q.summary().claimed),
          mean_of(q.stats.last_minute.inserted),
          mean_of(q.stats.last_minute.claimed),
          mean_of(q.stats.last_minute.deleted),
          mean_of(q.stats.last_minute.dead),
          discarded,
          mean_of(q.stats.last_minute.finished),
          mean_of(q.stats.last_minute.failed),
          static_cast<float>(oldest)};
}

history_point point_of(const survey& all) {
  history_point out{};
  for (const auto& q : *all.queues) {
    const auto one = point_of(q, all.at);
    for (std::size_t i = 0; i + 1 < out.size(); ++i) out[i] += one[i];
    out.back() = std::max(out.back(), one.back());
  }
  return out;
}

/// The busiest queues have a line each; others keep theirs as long as there is room.
void queue_history::choose(const survey& now) {
  std::vector<const surveyed_queue*> busy;
  if (!now.calm)
    for (const auto& q : *now.queues)
      if (q.is_active()) busy.push_back(&q);
  const auto did = [](const surveyed_queue* q) {
    return q->stats.last_minute.inserted + q->stats.last_minute.claimed + q->stats.last_minute.deleted;
  };
  const auto count = std::min(busy.size(), queues_max);
  std::partial_sort(busy.begin(), busy.begin() + static_cast<std::ptrdiff_t>(count), busy.end(),
                    [&](const auto* a, const auto* b) { return did(a) > did(b); });
  for (auto& [ref, one] : queues_) one.busy = false;
  for (std::size_t i = 0; i < count; ++i) queues_[busy[i]->ref()].busy = true;
  forget(queues_max);
}

/// Of queues that are not busy `left` keep their lines. The account with most of them gives one up first, that which
/// was looked at longest ago: whoever asks for hundreds of names loses what is his own.
void queue_history::forget(std::size_t left) {
  auto count =
      static_cast<std::size_t>(std::ranges::count_if(queues_, [](const auto& one) { return !one.second.busy; }));
  if (count <= left) return;
  std::map<std::string, std::vector<std::pair<instant, queue_ref>>> owners;
  for (const auto& [ref, one] : queues_)
    if (!one.busy) owners[ref.tenant].emplace_back(one.wanted, ref);
  for (auto& [account, lines] : owners) std::ranges::sort(lines, std::greater{}, &std::pair<instant, queue_ref>::first);
  for (; count > left; --count) {
    auto& most = std::ranges::max_element(owners, {}, [](const auto& one) { return one.second.size(); })->second;
    queues_.erase(most.back().second);
    most.pop_back();
  }
}

queue_history::line& queue_history::line_of(const queue_ref& which) {
  if (const auto found = queues_.find(which); found != queues_.end()) return found->second;
  forget(queues_max - 1);
  return queues_[which];
}

void queue_history::add(const survey& now) {
  const std::lock_guard lock(mutex_);
  cluster_.add(now.at, point_of(now));
  choose(now);
  for (auto& [ref, one] : queues_) {
    const auto* const found = now.find(ref);
    one.add(now.at, found != nullptr ? point_of(*found, now.at) : history_point{});
  }
}

history_page queue_history::page(const std::optional<queue_ref>& of, duration span, instant now) {
  const std::lock_guard lock(mutex_);
  auto* const found = of ? &line_of(*of) : &cluster_;
  found->wanted = now;
  return found->page(span, point_good_for, now);
}

} // namespace burrow
