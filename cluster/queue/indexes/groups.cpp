#include "cluster/queue/indexes/groups.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/indexes/opened_group.hpp"
#include "cluster/queue/records/rehash.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

constexpr std::uint64_t tenths = 10;

bool is_shown(const message& m) { return m.hidden_until == no_instant; }

// ---- fifo: the oldest message is in line while it is visible --------------------------------------------------------

void gain_in_order(work& w, queue_state& q, opened_group& g, const message& m) {
  std::uint64_t& behind = q.record.groups.behind;
  if (g.now.next != place{} && m.place > g.now.next) {
    g.add_follower(m.place);
    behind += is_shown(m) ? 1 : 0;
    return;
  }
  if (g.now.next != place{}) { // one that has waited to move comes back
    const auto other = read(w, q, g.now.next);
    if (!w.ok()) return;
    g.add_follower(g.now.next);
    if (is_shown(other->item())) {
      g.leave(g.now.next.value);
      ++behind;
    }
  }
  g.now.next = m.place;
  if (is_shown(m)) g.enter(m.place.value);
}

void lose_in_order(work& w, queue_state& q, opened_group& g, const message& m) {
  std::uint64_t& behind = q.record.groups.behind;
  if (m.place != g.now.next) {
    g.remove_follower(m.place);
    behind -= is_shown(m) ? 1 : 0;
    return;
  }
  if (is_shown(m)) g.leave(m.place.value);
  if (!g.advance(m.place)) return;
  const auto next = read(w, q, g.now.next);
  if (!next || !is_shown(next->item())) return;
  g.enter(g.now.next.value);
  --behind;
}

void turn_in_order(queue_state& q, opened_group& g, const message& m, bool was_visible) {
  if (is_shown(m) == was_visible) return;
  std::uint64_t& behind = q.record.groups.behind;
  if (m.place != g.now.next)
    behind += was_visible ? ~std::uint64_t{0} : 1;
  else if (was_visible)
    g.leave(m.place.value);
  else
    g.enter(m.place.value);
}

// ---- fair: the group is in line by its turn, while it has a visible message and is below its bound ------------------

void show_in_turn(queue_state& q, opened_group& g, place at) {
  ++q.record.groups.behind;
  const place next = g.now.next;
  if (next == place{} || at < next) {
    if (next != place{}) g.add_follower(next);
    g.now.next = at;
  } else {
    g.add_follower(at);
  }
}

// A group that leaves the line does not keep its turn, because that number could fall into a later fresh part.
void hide_in_turn(queue_state& q, opened_group& g, place at) {
  if (at != g.now.next)
    g.remove_follower(at);
  else if (!g.advance(at))
    g.leave_line();
  --q.record.groups.behind;
}

} // namespace

group_mode mode_of_group(const queue_record& q, const message& m) {
  const bool sorted = q.groups.was == 0 || m.place < q.groups.sorted;
  const auto mode = sorted ? q.rules.grouping() : static_cast<group_mode>(q.groups.was - 1);
  return is_name(m.attributes.group) ? mode : group_mode::none;
}

void group_gains(work& w, queue_state& q, const message& m) {
  queue_record& r = q.record;
  // No group stands in the fresh part, so its first message ends that, hidden or not.
  if (m.place >= r.head && m.place < r.tail) r.tail = m.place;
  const group_mode mode = mode_of(r, m);
  if (mode == group_mode::fair && !is_shown(m) && !m.claimed) return;
  opened_group g(w, q, mode, m.attributes.group);
  if (mode == group_mode::fifo) {
    gain_in_order(w, q, g, m);
  } else {
    if (is_shown(m))
      show_in_turn(q, g, m.place);
    else
      ++g.now.claimed;
    g.line_up();
  }
}

void group_loses(work& w, queue_state& q, const message& m) {
  const group_mode mode = mode_of(q.record, m);
  if (mode == group_mode::fair && !is_shown(m) && !m.claimed) return;
  opened_group g(w, q, mode, m.attributes.group);
  if (!w.ok()) return;
  if (mode == group_mode::fifo) {
    lose_in_order(w, q, g, m);
  } else {
    if (is_shown(m))
      hide_in_turn(q, g, m.place);
    else
      --g.now.claimed;
    g.line_up();
  }
}

void group_turns(work& w, queue_state& q, const message& m, bool was_visible, bool was_claimed) {
  if (is_shown(m) == was_visible && m.claimed == was_claimed) return;
  const group_mode mode = mode_of(q.record, m);
  opened_group g(w, q, mode, m.attributes.group);
  if (!w.ok()) return;
  if (mode == group_mode::fifo) {
    turn_in_order(q, g, m, was_visible);
    return;
  }
  if (was_visible && !is_shown(m)) hide_in_turn(q, g, m.place);
  if (!was_visible && is_shown(m)) show_in_turn(q, g, m.place);
  g.now.claimed += std::uint64_t{m.claimed} - std::uint64_t{was_claimed};
  if (g.is_at_bound()) g.leave_line();
  g.line_up();
}

bool is_next_of_group(work& w, queue_state& q, const message& m) {
  if (mode_of(q.record, m) != group_mode::fifo) return true;
  return opened_group(w, q, group_mode::fifo, m.attributes.group).now.next == m.place;
}

bool may_be_taken(work& w, queue_state& q, const message& m) {
  if (q.record.sorts_first()) return false;
  if (mode_of(q.record, m) != group_mode::fair) return is_next_of_group(w, q, m);
  return !opened_group(w, q, group_mode::fair, m.attributes.group).is_at_bound();
}

std::optional<place> take_turn(work& w, queue_state& q, const std::string& group) {
  opened_group g(w, q, group_mode::fair, group);
  if (!w.ok()) return std::nullopt;
  BURROW_ASSERT(g.now.turn != 0);
  // Of all that is in flight, in tenths: all groups together let others pass ten times for a message at most.
  const std::uint64_t share = tenths * g.now.claimed / std::max(tenths, q.record.claimed);
  const bool at_bound = g.is_at_bound(); // which was lowered
  if (!at_bound && (g.now.passes >= share || q.record.takeable() <= 1)) return g.now.next;
  const auto shown = q.shown;
  g.leave_line();
  if (!at_bound) {
    ++g.now.passes;
    g.line_up();
  }
  q.shown = shown;
  return std::nullopt;
}

void end_turn(work& w, queue_state& q, const std::string& group) {
  opened_group g(w, q, group_mode::fair, group);
  if (!w.ok()) return;
  g.leave_line();
  g.now.passes = 0;
}

std::vector<place> followers_of(work& w, queue_state& q, const std::string& group, place after, std::size_t most) {
  return opened_group(w, q, group_mode::fifo, group).followers(after, most);
}

// ---- other settings -------------------------------------------------------------------------------------------------

namespace {

constexpr std::size_t regroup_page = 64;

/// Takes a message out of the line as it was, and puts it where the settings want it.
void index_anew(work& w, queue_state& q, held h) {
  queue_record& r = q.record;
  message& m = h.item();
  const bool same_mode = r.keeps_mode();
  const bool alone = mode_of(r, m) == group_mode::none;
  if (same_mode) { // it is the bound of a group that has been raised
    r.groups.sorted = {m.place.value + 1};
    if (alone || !is_shown(m)) return;
    opened_group g(w, q, group_mode::fair, m.attributes.group);
    return g.line_up();
  }
  if (!h.now.lined && !alone) group_loses(w, q, m);
  if (!h.now.lined && alone) hide_alone(w, q, m);
  r.groups.sorted = {m.place.value + 1};
  r.head = std::max(r.head, r.groups.sorted);
  r.tail = std::max(r.tail, r.head);
  if (m.attributes.priority > 0 && r.rules.grouping() != group_mode::none) {
    --r.raised;
    m.attributes.priority = 0;
    save(w, q, h);
  }
  if (h.now.lined) return;
  if (mode_of(r, m) == group_mode::none)
    show_alone(w, q, m);
  else
    group_gains(w, q, m);
}

/// False: it has to go on with a later entry.
bool go_on(work& w, queue_state& q, std::size_t floor) {
  queue_record& r = q.record;
  q.changed = true;
  for (bool complete = false; !complete;) {
    auto page = w.state().scan({.from = key::message(r.number, r.groups.sorted),
                                .to = key::message(r.number, place_end),
                                .order = direction::ascending,
                                .items_max = regroup_page});
    if (!w.ok()) return false;
    for (auto& [key, bytes] : page.items) {
      if (w.budget() <= floor || !w.spend()) return false;
      auto x = decode_message({key::last_number(key)}, bytes);
      BURROW_ASSERT(x);
      index_anew(w, q, {std::move(*x), std::move(bytes)});
      if (!w.ok()) return false;
    }
    complete = page.complete;
  }
  const bool same_mode = r.keeps_mode();
  w.note_regroup(q, false);
  r.groups.was = 0;
  r.groups.sorted = {};
  if (!same_mode) { // all that is visible has a key in the line
    r.head = w.next_place();
    r.tail = place_end;
  }
  q.shown += r.takeable();
  return true;
}

/// Removes an entry that version 3 or 4 left on the list when its queue disappeared. `q` has that queue's name now.
void drop_stale_regroup(work& w, queue_state& q, const draft::pair& listed) {
  w.state().erase(listed.first, listed.second);
  if (q.record.groups.was == 0 && q.record.groups.sorted != place{}) {
    q.record.groups.sorted = {};
    q.passed = true;
  }
  begin_rehash(w.state()); // each visit to the entry removed a key that did not exist
}

/// Works on the queue that `listed` names. False: it continues in a later entry.
bool regroup_listed(work& w, const draft::pair& listed, std::size_t floor) {
  queue_state& q = w.open(key::queue_of(std::string(1, key::queue_family) + listed.second));
  if (!w.ok()) return false;
  const bool stale = q.record.groups.was == 0 || q.record.number.value != key::last_number(listed.first);
  const std::size_t budget = w.budget();
  if (w.version() >= version_repairs_regroups) {
    if (stale) drop_stale_regroup(w, q, listed);
    return (stale || go_on(w, q, floor)) && (w.budget() < budget || w.spend());
  }
  // Versions 3 and 4 count a stale entry down again and again without removing it. Once the count had wrapped around
  // and a whole pass cost nothing, they never finished the log entry, so no replica has another result for it.
  const bool wrapped = static_cast<std::int64_t>(w.shard_state().regrouping) < 0;
  const bool whole_pass = q.record.groups.sorted == place{};
  if (!go_on(w, q, floor)) return false;
  if (stale && wrapped && whole_pass && w.budget() == budget) w.edit_shard().regrouping = 0;
  return true;
}

} // namespace

void begin_regroup(work& w, queue_state& q, group_mode was) {
  q.record.groups.was = static_cast<std::uint8_t>(static_cast<std::uint8_t>(was) + 1);
  q.record.groups.sorted = {};
  w.note_regroup(q, true);
}

void regroup(work& w, std::size_t messages_max) {
  const std::size_t floor = w.budget() - std::min(w.budget(), messages_max);
  while (w.ok() && w.shard_state().regrouping > 0 && w.budget() > floor) {
    const auto first = w.state().scan({.from = std::string(1, key::regroup_family),
                                       .to = key::family_end(key::regroup_family),
                                       .order = direction::ascending,
                                       .items_max = 1});
    if (!w.ok()) return;
    if (first.items.empty()) {
      if (!is_rehashing(w.state())) w.edit_shard().regrouping = 0;
      return;
    }
    if (!regroup_listed(w, first.items.front(), floor)) return;
  }
}

} // namespace burrow::queue
