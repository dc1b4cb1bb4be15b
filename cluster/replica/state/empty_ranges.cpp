#include "cluster/replica/state/empty_ranges.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace burrow {
namespace {

constexpr std::uint64_t weight_of_use = 4;
// These replace the open ends of a scan. An empty start would mean "no bound" as the end of a descending scan.
constexpr std::string_view lowest_range_key{"\0", 1}, highest_range_key{"\xFF"};

} // namespace

void empty_ranges::follow(const queue::delta::change& change) {
  const std::string& key = change.key;
  if (!change.value && (!change.old_hash || change.old_hash->low % sample_interval != 0)) return;
  const auto at = ranges_.upper_bound(key);
  const bool is_covered = at != ranges_.end() && at->second.from <= key;
  if (change.value && is_covered) split(at, key);
  // Machine versions up to 4 may delete a key that does not exist. Its sample must not overlap a range.
  if (!change.value && !is_covered) ranges_.emplace_hint(at, key + '\0', range{key, key, key});
  if (ranges_.size() > ranges_max) drop_lightest();
}

// The lower part is kept only if it has samples. Otherwise each appended key would leave a useless range behind.
void empty_ranges::split(ranges::iterator at, const std::string& key) {
  range& upper = at->second;
  if (!upper.first_deleted.empty() && upper.first_deleted < key && upper.from < key) {
    range lower = upper;
    lower.last_deleted = std::min(lower.last_deleted, key);
    if (upper.last_deleted > key) lower.weight /= 2;
    ranges_.emplace_hint(at, key, std::move(lower));
  }
  upper.from = key;
  upper.from.push_back('\0');
  if (upper.last_deleted > key) {
    upper.first_deleted = std::max(upper.first_deleted, upper.from);
  } else {
    upper.first_deleted.clear();
    upper.last_deleted.clear();
  }
  if (upper.from >= at->first) ranges_.erase(at);
}

// Joined ranges do not compete while they are few. A busy shard replaces its samples several times a second, but scans
// the deadlines of idempotency keys only every ten seconds, and would then pass all of their tombstones again.
void empty_ranges::drop_lightest() {
  const auto joined = std::ranges::count_if(ranges_, [](const auto& one) { return one.second.is_joined; });
  const auto competes = [&](const range& r) { return !r.is_joined || std::cmp_greater(joined, ranges_max / 2); };
  std::vector<std::uint64_t> weights;
  weights.reserve(ranges_.size());
  for (const auto& [to, r] : ranges_)
    if (competes(r)) weights.push_back(r.weight);
  const auto middle = weights.begin() + static_cast<std::ptrdiff_t>(weights.size() / 2);
  std::ranges::nth_element(weights, middle);
  std::size_t ties = 0;
  for (auto at = ranges_.begin(); at != ranges_.end();) {
    if (!competes(at->second)) {
      ++at;
      continue;
    }
    auto& weight = at->second.weight;
    const bool drops = weight < *middle || (weight == *middle && ties++ % 2 == 0);
    weight /= 2; // so that a range which no scan uses is dropped in the end
    at = drops ? ranges_.erase(at) : std::next(at);
  }
}

void empty_ranges::learn(const scan_request& request, const queue::view::page& found) {
  if (!found.here || ranges_.empty()) return;
  const std::string_view from = request.from.empty() ? lowest_range_key : std::string_view(request.from);
  const std::string_view to = request.to.empty() ? highest_range_key : std::string_view(request.to);
  const std::size_t count = found.items.size();
  if (count == 0) {
    if (found.complete) join(from, to);
    return;
  }
  const bool up = request.order == direction::ascending;
  const auto key = [&](std::size_t n) -> const std::string& { return found.items[up ? n : count - 1 - n].first; };
  if (up || found.complete) join(from, key(0));
  for (std::size_t n = 1; n < count; ++n) join_between(key(n - 1), key(n));
  if (!up || found.complete) join_between(key(count - 1), to);
}

void empty_ranges::join_between(const std::string& key, std::string_view to) {
  const auto at = ranges_.upper_bound(key);
  if (at != ranges_.end() && at->second.from < to) join(key + '\0', to);
}

void empty_ranges::join(std::string_view from, std::string_view to) {
  auto at = ranges_.upper_bound(from);
  if (from >= to || at == ranges_.end() || at->second.from >= to) return;
  at->second.weight += weight_of_use;
  if (at->second.from <= from && at->first >= to) return;
  range joined{std::string(std::min<std::string_view>(from, at->second.from)), {}, {}, 0, true};
  std::string end(to);
  for (; at != ranges_.end() && at->second.from < to; at = ranges_.erase(at)) {
    range& part = at->second;
    if (at->first > end) end = at->first;
    joined.weight += part.weight;
    if (joined.first_deleted.empty()) joined.first_deleted = std::move(part.first_deleted);
    if (!part.last_deleted.empty()) joined.last_deleted = std::move(part.last_deleted);
  }
  ranges_.emplace_hint(at, std::move(end), std::move(joined));
}

void empty_ranges::skip(scan_request& request) const {
  if (request.order == direction::ascending) {
    for (auto at = ranges_.upper_bound(request.from); at != ranges_.end() && at->second.from <= request.from; ++at)
      request.from = at->first;
    return;
  }
  if (request.to.empty()) return;
  for (auto at = ranges_.lower_bound(request.to); at != ranges_.end() && at->second.from < request.to;
       at = ranges_.lower_bound(request.to))
    request.to = at->second.from;
}

scan_request empty_ranges::first_part(scan_request request, stop where) const {
  const auto stops = [&](const range& r) { return where == stop::at_any || r.is_joined; };
  if (request.order == direction::ascending) {
    const auto is_within = [&](const range& r) { return request.to.empty() || r.from < request.to; };
    for (auto at = ranges_.upper_bound(request.from); at != ranges_.end() && is_within(at->second); ++at)
      if (stops(at->second)) request.to = at->second.from;
    return request;
  }
  auto at = request.to.empty() ? ranges_.end() : ranges_.lower_bound(request.to);
  while (at != ranges_.begin() && (--at)->first > request.from)
    if (stops(at->second)) request.from = at->first;
  return request;
}

} // namespace burrow
