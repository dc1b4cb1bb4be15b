// Which queues are chosen when a limit does not allow all of them. Accounts take turns, so that one cannot displace the
// others. Queues that rank equally keep their order, so the same list gives the same choice. Pure.
#pragma once

#include "node/admin/survey/survey.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace burrow {

/// Puts the first queue of each account first, then the second of each, and so on.
template <class Queue>
void interleave_accounts(std::vector<Queue*>& queues) {
  std::map<std::string_view, std::size_t> counts;
  std::vector<std::vector<Queue*>> rounds;
  for (Queue* const one : queues) {
    const std::size_t round = counts[one->account]++;
    if (round == rounds.size()) rounds.emplace_back();
    rounds[round].push_back(one);
  }
  queues.clear();
  for (const auto& round : rounds) queues.insert(queues.end(), round.begin(), round.end());
}

/// The queues whose details are read next. Half of them are the most urgent ones. The others are those that have been
/// unread for longest, so that busy queues cannot keep any queue from being read.
void choose_for_reading(std::vector<surveyed_queue*>& queues, std::size_t limit);

/// The queues that get series of their depth, rates and health: the deepest ones. Empty queues follow all others, first
/// those whose jobs fail and last the idle ones. `now` is the steady time.
void choose_sampled(std::vector<surveyed_queue*>& queues, std::size_t limit, duration now);

/// Whether the oldest message is old enough for a series. Otherwise nearly every queue would have one.
[[nodiscard]] bool reports_ttl(const queue::expiry_forecast& next_expiry, instant now);
/// The queues that get series of their discards, expiry, subscription or topic. Depth says nothing about these, so they
/// are chosen separately: first those that raise an alert, then the latest discards.
void choose_discarding(std::vector<const surveyed_queue*>& queues, std::size_t limit, instant now);

} // namespace burrow
