#include "cluster/routing/limits/pending_trims.hpp"

#include <utility>

namespace burrow::partitioning {

pending_trims::next_trim pending_trims::add(const queue_ref& queue) {
  const auto [entry, is_new] = running_.try_emplace(queue);
  entry->second = {.is_outdated = !is_new};
  return is_new ? next_trim::now : next_trim::none;
}

pending_trims::next_trim pending_trims::completed(const queue_ref& queue, bool succeeded) {
  running_trim& trim = running_.at(queue);
  const bool is_outdated = std::exchange(trim.is_outdated, false);
  if (succeeded && is_outdated) return next_trim::now;
  if (!succeeded && ++trim.failures < attempts_max) return next_trim::after_delay;
  running_.erase(queue);
  return next_trim::none;
}

} // namespace burrow::partitioning
