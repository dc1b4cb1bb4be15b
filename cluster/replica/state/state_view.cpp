#include "cluster/replica/state/state_view.hpp"

#include "cluster/queue/records/records.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

/// In places. An insert may draw a few numbers for one message.
constexpr std::uint64_t neighbour_distance_max = 3, read_ahead_places = 48;

queue::view::lookup lookup_of(recent_values::value kept) {
  return {kept ? queue::view::state::found : queue::view::state::absent, std::string(kept.value_or(""))};
}

bool is_past(const scan_request& r) { return !r.to.empty() && r.from >= r.to; }

/// Leaves in `r` what lies beyond the last item of a page of it.
void go_on_behind(scan_request& r, const std::string& last) {
  if (r.order == direction::ascending) {
    r.from = last;
    r.from.push_back('\0');
  } else {
    r.to = last;
  }
}

/// The later of two ends of ranges; empty = no bound.
std::string_view further(std::string_view a, std::string_view b) { return a.empty() || (!b.empty() && a >= b) ? a : b; }

} // namespace

// ---- loaded_set -------------------------------------------------------------------------------------------------

void loaded_set::add(const load_item& asked, loaded_value got) {
  if (const auto* const key = std::get_if<std::string>(&asked.what)) {
    keys_.insert_or_assign(*key, std::get<store::lookup>(std::move(got)));
    return;
  }
  const auto& request = std::get<scan_request>(asked.what);
  loaded_page page{request.from, request.to, std::get<scan_page>(std::move(got)), {}};
  const bool up = request.order == direction::ascending;
  if (!page.got.complete && !page.got.items.empty()) {
    scan_request rest = request;
    go_on_behind(rest, page.got.items.back().first);
    if (up)
      page.to = rest.from;
    else
      page.from = rest.to;
  }
  if (!up) return pages_down_.push_back(std::move(page));
  page.reach = page.to;
  auto at = pages_up_.emplace(request.from, std::move(page));
  if (at != pages_up_.begin()) at->second.reach = further(std::prev(at)->second.reach, at->second.reach);
  for (auto next = std::next(at); next != pages_up_.end(); ++at, ++next) {
    const auto reach = further(at->second.reach, next->second.reach);
    if (reach == next->second.reach) break;
    next->second.reach = reach;
  }
}

const store::lookup* loaded_set::find(std::string_view key) const {
  const auto at = keys_.find(key);
  return at == keys_.end() ? nullptr : &at->second;
}

/// The page in which the request begins.
const loaded_set::loaded_page* loaded_set::covering(const scan_request& request) const {
  if (request.order == direction::descending) {
    const auto at = std::find_if(pages_down_.begin(), pages_down_.end(),
                                 [&](const loaded_page& p) { return request.to <= p.to && request.to > p.from; });
    return at == pages_down_.end() ? nullptr : &*at;
  }
  const auto is_within = [&](const std::string& end) { return end.empty() || request.from < end; };
  for (auto at = pages_up_.upper_bound(request.from); at != pages_up_.begin();) {
    --at;
    if (is_within(at->second.to)) return &at->second;
    if (!is_within(at->second.reach)) return nullptr;
  }
  return nullptr;
}

std::optional<scan_page> loaded_set::piece(const scan_request& request) const {
  const auto* const page = covering(request);
  if (page == nullptr) return std::nullopt;
  const bool up = request.order == direction::ascending;
  scan_page out;
  for (const auto& item : page->got.items) {
    if (item.first < request.from || (!request.to.empty() && item.first >= request.to)) continue;
    if (out.items.size() == request.items_max) return out;
    out.items.push_back(item);
  }
  out.complete = up ? page->to.empty() || (!request.to.empty() && page->to >= request.to) : page->from <= request.from;
  if (out.complete || !out.items.empty()) return out;
  // Nothing of it in this page, which ends inside the range: go on from its end, or the caller never would.
  auto next = request;
  (up ? next.from : next.to) = up ? page->to : page->from;
  return piece(next);
}

// ---- state_view -------------------------------------------------------------------------------------------------

queue::view::lookup state_view::get(std::string_view key) {
  auto found = find(key);
  count(found.value);
  return found;
}

queue::view::lookup state_view::find(std::string_view key) {
  const auto changed = overlay_.map().find(key);
  if (changed != overlay_.map().end()) {
    const auto& value = changed->second.latest->value;
    return value ? lookup{state::found, *value} : lookup{state::absent, {}};
  }
  if (const auto kept = overlay_.kept(key)) return lookup_of(*kept);
  std::string full_key = prefix_;
  full_key.append(key);
  if (const auto* const got = loaded_.find(full_key)) {
    return {got->found ? state::found : state::absent, got->value};
  }
  if (const auto kept = read_ahead(key) ? overlay_.kept(key) : std::nullopt) return lookup_of(*kept);
  auto got = store_.get(family::queue, full_key, read_tier::memory);
  if (got) {
    overlay_.keep(key, *got);
    return {got->found ? state::found : state::absent, std::move(got->value)};
  }
  if (got.code() == errc::not_here) wanted_.push_back({family::queue, std::move(full_key)});
  else if (!failure_) failure_ = got.error();
  return {state::not_here, {}};
}

// Messages of groups are read one by one, mostly in the order in which they came: a step of a scan is cheaper than a
// get. The range is bounded in places, so the scan passes few tombstones however many there are.
bool state_view::read_ahead(std::string_view key) {
  if (!queue::key::is_message(key)) return false;
  const auto at = queue::key::last_number(key);
  if (at - std::exchange(last_stored_, at) - 1 >= neighbour_distance_max) return false;
  std::string to(queue::key::series_of(key));
  byte_writer(to).u64(at + read_ahead_places);
  auto got = store_.scan(family::queue, full({std::string(key), to, direction::ascending, read_ahead_places}),
                         read_tier::memory);
  if (!got) return false; // the get says why
  for (auto& [full_key, value] : got->items) {
    // The store may be behind the overlay. The cache is asked after that, and corrected when a delta leaves.
    overlay_.keep(std::string_view(full_key).substr(prefix_.size()), {true, std::move(value)});
  }
  last_stored_ = at + read_ahead_places - 1;
  return true;
}

scan_request state_view::full(const scan_request& relative) const {
  scan_request out = relative;
  out.from = prefix_ + relative.from;
  out.to = relative.to.empty() ? keys::after_prefix(prefix_) : prefix_ + relative.to;
  return out;
}

result<scan_page> state_view::piece(const scan_request& full) const {
  if (is_past(full)) return scan_page{{}, true};
  if (auto loaded = loaded_.piece(full)) return std::move(*loaded);
  auto got = store_.scan(family::queue, full, read_tier::memory);
  if (got && got->items.empty()) got->complete = true;
  return got;
}

std::optional<scan_page> state_view::next_piece(scan_request& rest) {
  const empty_ranges& gaps = overlay_.gaps();
  gaps.skip(rest);
  const auto part = gaps.first_part(rest, empty_ranges::stop::at_any);
  auto got = piece(full(part));
  if (!got) {
    // A load costs far more than the few tombstones around one sample.
    if (got.code() == errc::not_here)
      wanted_.push_back({family::queue, full(gaps.first_part(rest, empty_ranges::stop::at_joined))});
    else if (!failure_)
      failure_ = got.error();
    return std::nullopt;
  }
  if (!got->complete) {
    go_on_behind(rest, got->items.back().first.substr(prefix_.size()));
  } else if (part.to != rest.to) {
    rest.from = part.to;
    got->complete = false;
  } else if (part.from != rest.from) {
    rest.to = part.from;
    got->complete = false;
  }
  return std::move(got).value();
}

void state_view::want(const queue::load_request& request) {
  if (request.key && overlay_.map().find(*request.key) == overlay_.map().end()) {
    auto key = prefix_ + *request.key;
    if (loaded_.find(key) == nullptr) wanted_.push_back({family::queue, std::move(key)});
  } else if (request.range) {
    wanted_.push_back({family::queue, full(*request.range)});
  }
}

// One scan over both maps. The store is read in pieces, as the overlay may hide any number of its pairs.
struct state_view::merge {
  merge(const overlay::slots& slots, const scan_request& r) : order(r.order) {
    const auto low = slots.lower_bound(r.from);
    const auto high = r.to.empty() ? slots.end() : slots.lower_bound(r.to);
    // An empty or inverted range must not give iterators that pass each other.
    begin = low;
    end = !r.to.empty() && r.from >= r.to ? low : high;
  }
  [[nodiscard]] bool has_overlay() const { return begin != end; }
  [[nodiscard]] const overlay::slots::value_type& overlay_next() const {
    return order == direction::ascending ? *begin : *std::prev(end);
  }
  void skip_overlay() {
    if (order == direction::ascending) ++begin;
    else --end;
  }
  [[nodiscard]] bool has_stored() const { return at < stored.items.size(); }
  [[nodiscard]] bool overlay_holds_a_value() const {
    return std::any_of(begin, end, [](const auto& s) { return s.second.latest->value.has_value(); });
  }

  direction order;
  overlay::slots::const_iterator begin, end;
  scan_page stored;
  std::size_t at = 0;
};

queue::view::page state_view::scan(const scan_request& request) {
  auto found = overlay_.scans().scan(request, [this](const scan_request& rest) { return skipping_gaps(rest); });
  for (const auto& [key, value] : found.items) count(value);
  return found;
}

queue::view::page state_view::skipping_gaps(const scan_request& request) {
  auto rest = request;
  overlay_.gaps().skip(rest);
  // One pair more, so that `complete` does not depend on which gaps are known: machine versions up to 4 observe it.
  rest.items_max = std::max(request.items_max, request.items_max + 1);
  auto out = merged(rest);
  overlay_.gaps().learn(request, out);
  if (out.items.size() > request.items_max) {
    out.items.pop_back();
    out.complete = false;
  }
  return out;
}

queue::view::page state_view::merged(const scan_request& request) {
  merge m(overlay_.map(), request);
  auto rest = request;
  page out;
  std::size_t bytes = 0;
  for (;;) {
    if (out.items.size() >= request.items_max || bytes >= request.bytes_max) {
      out.complete = !m.has_stored() && m.stored.complete && !m.overlay_holds_a_value();
      return out;
    }
    if (!m.has_stored() && !m.stored.complete) {
      rest.items_max = request.items_max - out.items.size() + (m.has_overlay() ? 8 : 0);
      auto got = next_piece(rest);
      if (!got) return {false, {}, false};
      m.stored = std::move(*got);
      m.at = 0;
    }
    if (!m.has_stored() && !m.has_overlay()) {
      out.complete = m.stored.complete;
      if (out.complete) return out;
      continue;
    }
    // Any stored pair that may come before the overlay's next one is at hand now.
    if (!m.has_stored() && !m.stored.complete) continue;
    const auto stored_key = m.has_stored() ? std::string_view(m.stored.items[m.at].first).substr(prefix_.size())
                                     : std::string_view{};
    bool from_overlay = m.has_overlay();
    if (from_overlay && m.has_stored()) {
      const std::string_view key = m.overlay_next().first;
      if (key == stored_key) ++m.at; // hidden by the overlay, whatever that says
      else from_overlay = m.order == direction::ascending ? key < stored_key : key > stored_key;
    }
    if (from_overlay) {
      const auto& [key, slot] = m.overlay_next();
      if (slot.latest->value) {
        bytes += key.size() + slot.latest->value->size();
        out.items.emplace_back(std::string(key), *slot.latest->value);
      }
      m.skip_overlay();
    } else {
      auto& item = m.stored.items[m.at++];
      bytes += item.first.size() + item.second.size();
      item.first.erase(0, prefix_.size());
      out.items.push_back(std::move(item));
    }
  }
}

} // namespace burrow
