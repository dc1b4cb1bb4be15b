// A shard's state in a std::map, for tests of the queue machine. It checks every delta against what it holds, and can
// answer not_here until a key or range has been loaded, as a store whose pages are cold would.
#pragma once

#include "cluster/base/random.hpp"
#include "cluster/queue/machine.hpp"
#include "cluster/queue/records/records.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace burrow::test {

class map_view final : public queue::view {
public:
  std::map<std::string, std::string, std::less<>> pairs;
  /// Asked before each read; true = answer not_here unless it has been loaded.
  std::function<bool()> is_cold;
  /// If set, pages vary as view.hpp allows: they may be short, and may not say that they are complete.
  std::optional<burrow::random> vary_pages;
  std::uint64_t gets = 0, scans = 0;

  lookup get(std::string_view key) override {
    ++gets;
    if (is_cold && !loaded_keys_.contains(std::string(key)) && is_cold()) return {state::not_here, {}};
    const auto at = pairs.find(key);
    if (at == pairs.end()) return {state::absent, {}};
    return {state::found, at->second};
  }

  page scan(const scan_request& request) override {
    ++scans;
    page result = answer(request);
    if (vary_pages && !result.items.empty() && vary_pages->chance(500)) {
      result.complete = false;
      if (vary_pages->chance(200)) result.items.resize(vary_pages->between(1, result.items.size()));
    }
    if (is_cold && !is_loaded(request, result) && is_cold()) return {false, {}, false};
    return result;
  }

  /// Brings in what a call said was missing.
  void load(const std::vector<queue::load_request>& missing) {
    for (const auto& m : missing) {
      if (m.key) loaded_keys_.insert(*m.key);
      if (m.range) loaded_pieces_.push_back(piece_of(*m.range, answer(*m.range)));
    }
  }
  void forget_loaded() {
    loaded_keys_.clear();
    loaded_pieces_.clear();
  }

  /// Makes the changes. Returns what is wrong with the delta; empty = nothing.
  std::string accept(const queue::delta& d) {
    const std::string* last = nullptr;
    for (const auto& c : d.changes) {
      if (last != nullptr && *last >= c.key) return "keys not ascending";
      last = &c.key;
      const auto at = pairs.find(c.key);
      const auto old = at == pairs.end() ? std::nullopt : std::optional(hash_of(at->first, at->second));
      if (old != c.old_hash) return "old hash of a " + std::to_string(int{c.key[0]}) + " key is wrong";
      if (!c.value && !old) return "removes what is not there";
      if (c.value) pairs.insert_or_assign(c.key, *c.value);
      else pairs.erase(at);
    }
    return {};
  }

private:
 [[nodiscard]] page answer(const scan_request& request) const {
   page result;
   auto low = pairs.lower_bound(request.from);
   auto high = request.to.empty() ? pairs.end() : pairs.lower_bound(request.to);
   if (!request.to.empty() && request.to <= request.from) high = low;
   if (request.order == direction::ascending) {
     for (; low != high && result.items.size() < request.items_max; ++low) result.items.push_back(*low);
   } else {
     for (; low != high && result.items.size() < request.items_max;) result.items.push_back(*--high);
   }
   result.complete = low == high;
   return result;
 }
 /// A piece of the map that was loaded: up to the end that was asked for, or to the last pair of a full page.
 struct piece {
   direction order;
   std::string from, to;
 };
 static piece piece_of(const scan_request& r, const page& got) {
   if (got.complete || got.items.empty()) return {r.order, r.from, r.to};
   const std::string& last = got.items.back().first;
   return r.order == direction::ascending ? piece{r.order, r.from, last + '\0'} : piece{r.order, last, r.to};
 }
 [[nodiscard]] bool is_loaded(const scan_request& request, const page& wanted) const {
   const piece needed = piece_of(request, wanted);
   return std::any_of(loaded_pieces_.begin(), loaded_pieces_.end(), [&](const piece& p) {
     const bool ends = p.to.empty() || (!needed.to.empty() && needed.to <= p.to);
     return p.order == request.order && needed.from >= p.from && ends;
   });
 }

  std::set<std::string> loaded_keys_;
  std::vector<piece> loaded_pieces_;
};

[[nodiscard]] inline bool same_changes(const queue::delta& a, const queue::delta& b) {
  return std::ranges::equal(a.changes, b.changes, [](const auto& x, const auto& y) {
    return x.key == y.key && x.value == y.value && x.old_hash == y.old_hash;
  });
}

} // namespace burrow::test
