#include "cluster/queue/records/draft.hpp"

#include "cluster/base/assert.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::size_t skipping_page_max = 128;

} // namespace

std::optional<std::string> draft::get(std::string_view key) {
  if (const auto at = slots_.find(key); at != slots_.end()) return at->second.value;
  auto found = view_.get(key);
  if (found.what == view::state::found) return std::move(found.value);
  if (found.what == view::state::not_here) missing_.push_back({std::string(key), std::nullopt});
  return std::nullopt;
}

draft::page draft::scan(const scan_request& request) {
  page out = read_page(request);
  if (canonical_pages_) out.complete = out.items.size() < request.items_max;
  return out;
}

draft::page draft::read_page(const scan_request& request) {
  if (!request.to.empty() && request.from >= request.to) return {{}, true};
  const auto low = slots_.lower_bound(request.from);
  const auto high = request.to.empty() ? slots_.end() : slots_.lower_bound(request.to);
  if (low != high) return merge(request, low, high);
  auto got = view_.scan(request);
  if (got.here && (got.complete || got.items.size() >= request.items_max)) return {std::move(got.items), got.complete};
  if (got.here) return merge(request, low, high); // fills a short page
  missing_.push_back({std::nullopt, request});
  return {{}, true};
}

draft::page draft::merge(const scan_request& request, slots::const_iterator low, slots::const_iterator high) {
  const bool up = request.order == direction::ascending;
  page out;
  const auto is_full = [&] { return out.items.size() >= request.items_max; };
  const auto own_key = [&]() -> const std::string& { return (up ? low : std::prev(high))->first; };
  const auto take_own = [&] {
    const auto& [key, changed] = up ? *low++ : *--high;
    if (changed.value) out.items.emplace_back(key, *changed.value);
  };
  scan_request rest = request;
  for (bool more = true; more;) {
    if (is_full()) return out;
    auto got = view_.scan(rest);
    if (!got.here) {
      missing_.push_back({std::nullopt, rest});
      return {{}, true};
    }
    more = !got.complete && !got.items.empty();
    if (more && up) rest.from = got.items.back().first + '\0';
    if (more && !up) rest.to = got.items.back().first;
    // This entry may have removed many pairs: passing them must not take one scan each.
    if (canonical_pages_ && rest.items_max < skipping_page_max) rest.items_max *= 2;
    out.items.reserve(got.items.size());
    for (auto& item : got.items) {
      while (!is_full() && low != high && (up ? own_key() < item.first : own_key() > item.first)) take_own();
      if (is_full()) return out;
      if (low != high && own_key() == item.first)
        take_own();
      else
        out.items.push_back(std::move(item));
    }
  }
  while (!is_full() && low != high) take_own();
  out.complete = low == high;
  return out;
}

template <class Old>
draft::slot& draft::touch(std::string_view key, Old old) {
  const auto at = slots_.lower_bound(key);
  const bool known = at != slots_.end() && at->first == key;
  if (marked_) undo_.emplace_back(std::string(key), known ? std::optional(at->second) : std::nullopt);
  if (known) return at->second;
  return slots_.emplace_hint(at, std::string(key), slot{std::nullopt, old()})->second;
}

void draft::put(std::string_view key, std::string value, std::optional<std::string_view> old) {
  touch(key, [&] { return old ? std::optional(hash_of(key, *old)) : std::nullopt; }).value = std::move(value);
}
void draft::erase(std::string_view key, std::string_view old) {
  touch(key, [&] { return std::optional(hash_of(key, old)); }).value.reset();
}
void draft::erase_hashed(std::string_view key, const hash128& old) {
  touch(key, [&] { return std::optional(old); }).value.reset();
}

std::string* draft::own(std::string_view key) {
  const auto at = slots_.find(key);
  if (at == slots_.end() || !at->second.value) return nullptr;
  if (marked_) undo_.emplace_back(std::string(key), at->second);
  return &*at->second.value;
}

void draft::mark() {
  marked_ = true;
  undo_.clear();
}
void draft::keep() {
  marked_ = false;
  undo_.clear();
}
void draft::roll_back() {
  BURROW_ASSERT(marked_);
  for (auto at = undo_.rbegin(); at != undo_.rend(); ++at) {
    if (at->second) slots_.insert_or_assign(at->first, std::move(*at->second));
    else slots_.erase(at->first);
  }
  keep();
}

hash128 draft::hash_change_below(std::string_view end) const {
  hash128 sum;
  for (auto at = slots_.begin(), last = slots_.lower_bound(end); at != last; ++at) {
    const auto& [key, changed] = *at;
    if (changed.old_hash) sum = sum - *changed.old_hash;
    if (changed.value) sum = sum + hash_of(key, *changed.value);
  }
  return sum;
}

std::vector<delta::change> draft::take() {
  std::vector<delta::change> changes;
  changes.reserve(slots_.size());
  while (!slots_.empty()) {
    auto node = slots_.extract(slots_.begin());
    // Made and removed within the entry: nobody outside ever knew.
    if (!node.mapped().value && !node.mapped().old_hash) continue;
    changes.push_back({std::move(node.key()), std::move(node.mapped().value), node.mapped().old_hash});
  }
  return changes;
}

} // namespace burrow::queue
