#include "cluster/queue/indexes/opened_group.hpp"

#include <algorithm>

namespace burrow::queue {

void opened_group::add_follower(place at) {
  auto& ahead = now.ahead;
  const bool is_last = ahead.empty() || at > ahead.back();
  const bool is_full = now.followers || ahead.size() == few_places::most;
  place with_key = at;
  if (w_.version() >= version_groups_ahead && !(is_last && is_full)) {
    if (ahead.size() < few_places::most) return ahead.add(at);
    with_key = ahead.back();
    ahead.pop_back();
    ahead.add(at);
  }
  now.followers = true;
  w_.state().put(follower(with_key), {}, std::nullopt);
}

void opened_group::remove_follower(place at) {
  if (!now.ahead.remove(at)) return w_.state().erase(follower(at), {});
  // From here, or a later search would have to pass all that is removed meanwhile.
  if (now.ahead.empty() && now.followers) refill(at);
}

bool opened_group::advance(place after) {
  if (now.ahead.empty() && now.followers) refill(after);
  now.next = now.ahead.empty() ? place{} : now.ahead.front();
  return now.ahead.remove(now.next);
}

draft::page opened_group::keys_behind(place after, std::size_t most) {
  return w_.state().scan({.from = follower({after.value + 1}),
                          .to = follower(place_end),
                          .order = direction::ascending,
                          .items_max = most});
}

void opened_group::refill(place after) {
  const std::size_t most = w_.version() >= version_groups_ahead ? few_places::most : 1;
  const auto page = keys_behind(after, most);
  for (const auto& [key, none] : page.items) {
    now.ahead.push_back({key::last_number(key)});
    w_.state().erase(key, {});
  }
  now.followers = page.items.size() == most;
}

std::vector<place> opened_group::followers(place after, std::size_t most) {
  const place* const from = std::upper_bound(now.ahead.begin(), now.ahead.end(), after);
  std::vector<place> out(from, from + std::min(static_cast<std::size_t>(now.ahead.end() - from), most));
  if (!out.empty() || !now.followers) return out;
  for (const auto& [key, none] : keys_behind(after, most).items) out.push_back({key::last_number(key)});
  return out;
}

bool opened_group::is_at_bound() const {
  const auto most = q_.record.rules.max_group_claimed.value_or(0);
  return most > 0 && now.claimed >= most;
}

void opened_group::line_up() {
  if (now.next == place{} || now.turn != 0 || is_at_bound()) return;
  now.turn = w_.number();
  enter(now.turn, name_);
  --q_.record.groups.behind;
}
void opened_group::leave_line() {
  if (now.turn == 0) return;
  leave(now.turn, name_);
  now.turn = 0;
  ++q_.record.groups.behind;
}

void opened_group::enter(std::uint64_t at, std::string_view name) {
  queue_record& r = q_.record;
  w_.state().put(key::ready(r.number, 0, {at}), std::string(name), std::nullopt);
  ++r.ready;
  ++q_.shown;
  if (at >= r.head.value && at < r.tail.value) r.tail = {at};
  q_.line_from = std::min(q_.line_from, at);
  q_.line_begins = std::min(q_.line_begins, at);
}
void opened_group::leave(std::uint64_t at, std::string_view name) {
  w_.state().erase(key::ready(q_.record.number, 0, {at}), name);
  --q_.record.ready;
}

} // namespace burrow::queue
