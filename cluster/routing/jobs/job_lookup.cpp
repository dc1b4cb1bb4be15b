#include "cluster/routing/jobs/job_lookup.hpp"

#include <algorithm>

namespace burrow::partitioning {

bool has_ending_to_wait_for(const queue::jobs_answer& found) {
  return found.keep_finished_s > 0 && found.items.size() == 1 && is_live(found.items.front());
}

void merge_jobs(queue::jobs_answer& total, const queue::jobs_answer& more) {
  total.items.resize(std::max(total.items.size(), more.items.size()));
  for (std::size_t i = 0; i < more.items.size(); ++i) {
    auto& best = total.items[i];
    const auto& other = more.items[i];
    if (!other || is_live(best)) continue;
    if (!best || is_live(other) || other->ended > best->ended) best = other;
  }
  total.now = std::max(total.now, more.now);
  total.kept_since = std::max(total.kept_since, more.kept_since);
  total.keep_finished_s = std::max(total.keep_finished_s, more.keep_finished_s);
}

void merge_endings(queue::endings_answer& total, const queue::endings_answer& more, std::size_t limit) {
  total.kept_since = std::max(total.kept_since, more.kept_since);
  total.keep_finished_s = std::max(total.keep_finished_s, more.keep_finished_s);
  total.next = std::max(total.next, more.next);
  auto& items = total.items;
  items.insert(items.end(), more.items.begin(), more.items.end());
  std::erase_if(items, [&](const queue::listed_ending& one) { return total.next && one.position < *total.next; });
  std::ranges::sort(items, std::ranges::greater{}, &queue::listed_ending::position);

  std::size_t count = 0, bytes = 0;
  while (count < std::min(items.size(), limit) && bytes < queue::ending_page_bytes_max)
    bytes += items[count++].position.bytes;
  if (count == items.size() || count == 0) return;
  items.resize(count);
  total.next = items.back().position;
}

} // namespace burrow::partitioning
