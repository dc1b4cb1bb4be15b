#include "cluster/replica/state/scan_cache.hpp"

#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/machine_limits.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t read_ahead_max = 256;
constexpr std::size_t window_pairs_max = limits::entry_messages_max + read_ahead_max;
constexpr std::size_t window_overhead_bytes = 1024, windowed_overhead_bytes = 64;

/// Empty if the key is not a series and a number.
std::string_view numbered_series(std::string_view key) {
  const auto series = queue::key::series_of(key);
  return key.size() == series.size() + sizeof(std::uint64_t) ? series : std::string_view{};
}

std::string key_in(std::string_view series, std::uint64_t number) {
  std::string key(series);
  byte_writer(key).u64(number);
  return key;
}

std::size_t windowed_bytes(const std::string& value) { return windowed_overhead_bytes + value.size(); }

} // namespace

std::deque<scan_cache::pair>::iterator scan_cache::window::at(std::uint64_t number) {
  if (pairs.empty() || number <= pairs.front().first) return pairs.begin();
  return std::ranges::lower_bound(pairs, number, {}, &pair::first);
}

queue::view::page scan_cache::scan(const scan_request& request, const source& state) {
  const auto series = numbered_series(request.from);
  const bool is_plain = request.order == direction::ascending && request.bytes_max == scan_request{}.bytes_max;
  if (!is_plain || series.empty() || series != numbered_series(request.to)) return state(request);
  const auto from = queue::key::last_number(request.from), to = queue::key::last_number(request.to);
  window& w = open(series, from);
  const auto here = static_cast<std::size_t>(w.pairs.end() - w.at(from));
  if (here < request.items_max && w.to < to && !extend(w, request, request.items_max - here, state)) {
    if (bytes_ > bytes_max_) clear();
    return {false, {}, false};
  }

  queue::view::page out;
  auto next = w.at(from);
  const auto is_left = [&] { return next != w.pairs.end() && next->first < to; };
  out.items.reserve(std::min(request.items_max, w.pairs.size()));
  for (; is_left() && out.items.size() < request.items_max; ++next)
    out.items.emplace_back(key_in(series, next->first), next->second);
  out.complete = !is_left() && w.to >= to;
  while (w.pairs.size() > window_pairs_max) drop_first(w);
  if (bytes_ > bytes_max_) clear();
  return out;
}

scan_cache::window& scan_cache::open(std::string_view series, std::uint64_t from) {
  auto found = windows_.find(series);
  if (found == windows_.end()) {
    found = windows_.try_emplace(std::string(series)).first;
    bytes_ += window_overhead_bytes;
  }
  window& w = found->second;
  if (from >= w.from && from <= w.to) return w;
  while (!w.pairs.empty()) drop_last(w);
  w.from = w.to = from;
  w.ahead = 0;
  return w;
}

bool scan_cache::extend(window& w, const scan_request& request, std::size_t needed, const source& state) {
  const auto series = numbered_series(request.from);
  // A window that reaches the end of its series gets all later pairs from the deltas.
  const auto to = w.ahead > 0 ? queue::place_end.value : queue::key::last_number(request.to);
  auto got = state({key_in(series, w.to), key_in(series, to), direction::ascending, needed + w.ahead});
  if (!got.here) return false;
  for (auto& [key, value] : got.items) {
    bytes_ += windowed_bytes(value);
    w.pairs.emplace_back(queue::key::last_number(key), std::move(value));
  }
  w.to = got.complete ? to : w.pairs.back().first + 1;
  w.ahead = std::min(read_ahead_max, 2 * (needed + w.ahead));
  return true;
}

void scan_cache::follow(const queue::delta::change& change) {
  const auto series = windows_.empty() ? std::string_view{} : numbered_series(change.key);
  const auto found = series.empty() ? windows_.end() : windows_.find(series);
  if (found == windows_.end()) return;
  window& w = found->second;
  const auto number = queue::key::last_number(change.key);
  if (number < w.from || number >= w.to) return;
  auto at = w.at(number);
  if (at != w.pairs.end() && at->first == number) {
    if (change.value && at == w.pairs.begin()) return drop_first(w); // mostly a claim: takes go on behind it
    bytes_ -= windowed_bytes(at->second);
    at = w.pairs.erase(at);
  }
  if (!change.value) return;
  bytes_ += windowed_bytes(*change.value);
  w.pairs.emplace(at, number, *change.value);
  while (w.pairs.size() > window_pairs_max || (bytes_ > bytes_max_ && !w.pairs.empty())) drop_last(w);
}

void scan_cache::drop_first(window& w) {
  w.from = w.pairs.front().first + 1;
  bytes_ -= windowed_bytes(w.pairs.front().second);
  w.pairs.pop_front();
}

void scan_cache::drop_last(window& w) {
  w.to = w.pairs.back().first;
  bytes_ -= windowed_bytes(w.pairs.back().second);
  w.pairs.pop_back();
}

void scan_cache::clear() {
  windows_.clear();
  bytes_ = 0;
}

} // namespace burrow
