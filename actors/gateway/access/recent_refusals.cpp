#include "actors/gateway/access/recent_refusals.hpp"

#include <algorithm>
#include <functional>

namespace burrow {

void recent_refusals::note(std::string_view account, refused_for why, instant now) {
  const auto at = now.ms / slot_ms;
  const std::lock_guard lock{mutex_};
  auto found = accounts_.find(account);
  if (found == accounts_.end()) {
    // Whose last refusal is the oldest is forgotten.
    if (accounts_.size() >= accounts_max)
      accounts_.erase(std::ranges::min_element(accounts_, {}, [](const auto& one) { return one.second.last; }));
    found = accounts_.emplace(account, line{}).first;
  }
  found->second.last = now.ms;
  auto& into = found->second.past[static_cast<std::size_t>(at) % slots];
  if (into.at != at) into = {at, {}};
  ++into.counts[static_cast<std::size_t>(why)];
  ++found->second.total[static_cast<std::size_t>(why)];
}

std::vector<std::pair<std::string, recent_refusals::counts>> recent_refusals::totals() const {
  std::vector<std::pair<std::string, counts>> out;
  const std::lock_guard lock{mutex_};
  for (const auto& [account, known] : accounts_) out.emplace_back(account, known.total);
  return out;
}

std::map<std::string, recent_refusals::counts> recent_refusals::all(instant now) const {
  const auto oldest = now.ms / slot_ms - static_cast<std::int64_t>(slots) + 1;
  std::map<std::string, counts> out;
  const std::lock_guard lock{mutex_};
  for (const auto& [account, known] : accounts_) {
    counts sum{};
    for (const auto& one : known.past)
      for (std::size_t i = 0; one.at >= oldest && i < sum.size(); ++i) sum[i] += one.counts[i];
    if (sum != counts{}) out.emplace(account, sum);
  }
  return out;
}

} // namespace burrow
