#include "cluster/queue/indexes/backlog.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/indexes/deadlines.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/indexes/retention.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

/// A moved message draws only a few new ids, so that names cannot use up the numbers of an entry.
constexpr std::uint16_t version_few_id_tries = 5;

// Only a place in the fresh part is found without a ready key, and only at the lowest priority.
bool is_fresh(const queue_record& r, const message& m) {
  return m.attributes.priority == 0 && m.place >= r.head && m.place < r.tail;
}

bool is_id_like(const message& m) { return m.name.size() == 26 && message_id::parse26(m.name).has_value(); }

void enter_line(work& w, queue_state& q, const message& m) {
  const queue_number number = q.record.number;
  w.state().put(key::line(number, m.place), {}, std::nullopt);
  if (q.record.moves.lined++ > 0) return;
  w.state().put(key::line_of(number), q.key.substr(1), std::nullopt);
  ++w.edit_shard().lines;
}
void leave_line(work& w, queue_state& q, const message& m) {
  w.state().erase(key::line(q.record.number, m.place), {});
  if (--q.record.moves.lined == 0) end_line(w, q);
}

void enter_hide(work& w, queue_state& q, stored_message& x) {
  queue_record& r = q.record;
  message& m = x.item;
  x.hide_group = 0;
  x.lined = false;
  if (m.hidden_until != no_instant) {
    ++(m.claimed ? r.claimed : r.delayed);
    x.hide_group = w.group();
    join_group(w, q, m.hidden_until, x.hide_group, m.place);
    return;
  }
  ++r.visible;
  if (mode_of(r, m) == group_mode::none) show_alone(w, q, m);
}

void leave_hide(work& w, queue_state& q, const stored_message& x) {
  queue_record& r = q.record;
  const message& m = x.item;
  if (m.hidden_until != no_instant) {
    --(m.claimed ? r.claimed : r.delayed);
    if (x.lined) leave_line(w, q, m);
    else leave_group(w, q, m.hidden_until, x.hide_group, m.place);
    return;
  }
  --r.visible;
  if (mode_of(r, m) == group_mode::none) hide_alone(w, q, m);
}

// A name may look like the id that the next message without a name would get. Few do; then another number is drawn.
errc draw_new(work& w, queue_state& q, message& m) {
  for (int tries = 0; tries < 4; ++tries) {
    m.place = {w.number()};
    m.id = message_id::make(w.now().ms, w.shard(), m.place.value);
    if (!m.name.empty() || q.record.id_like == 0) return errc::ok;
    if (!w.state().get(key::name(q.record.number, m.id.text26()))) return errc::ok;
  }
  return errc::already_exists;
}

bool has_own_id(const message& m) { return m.id.low != m.place.value; }

/// A message that is inserted hidden ends the fresh part, so that no take has to step over delayed messages.
constexpr std::uint16_t version_delay_ends_fresh = 5;

// Writes a message that has its id and place, and is not in the queue yet. It was made sure that its name is free.
void enter(work& w, queue_state& q, stored_message& x, bool at_end) {
  queue_record& r = q.record;
  if (r.rules.grouping() != group_mode::none) x.item.attributes.priority = 0; // groups know none
  const message& item = x.item;
  if (!item.name.empty() && !x.unnamed) {
    w.state().put(key::name(r.number, item.name), encode_place(item.place), std::nullopt);
    if (is_id_like(item)) ++r.id_like;
  }
  if (has_own_id(item)) w.state().put(key::id(r.number, item.id), encode_place(item.place), std::nullopt);
  r.bytes += item.body.size;
  if (w.version() >= version_counts_copies) x.surcharge = surcharge_of(item, r.messages());
  r.surcharge.messages += x.surcharge;
  r.raised += item.attributes.priority > 0 ? 1 : 0;
  r.moves.lettered += item.dead_letter ? 1 : 0;
  if (item.hidden_until != no_instant && is_fresh(r, item) && w.version() >= version_delay_ends_fresh)
    r.tail = item.place;
  enter_hide(w, q, x);
  if (mode_of(r, item) != group_mode::none) group_gains(w, q, item);
  enter_expiry(w, q, x, at_end && !r.retention.is_running()); // that change is rebuilding the ttl order
  q.changed = true;
  w.state().put(key::message(r.number, item.place), encode(x), std::nullopt);
}

void enter_new(work& w, queue_state& q, message m, held& made, bool at_end = true) {
  made = {};
  made.item() = std::move(m);
  enter(w, q, made.now, at_end);
  const bool alone = mode_of(q.record, made.item()) == group_mode::none; // else it counts when it gets in line
  if (alone && made.item().hidden_until == no_instant)
    ++q.shown;
  else q.altered = true;
}

void free_name(work& w, queue_state& q, const stored_message& x) {
  const message& m = x.item;
  if (m.name.empty() || x.unnamed) return;
  w.state().erase(key::name(q.record.number, m.name), encode_place(m.place));
  if (is_id_like(m)) --q.record.id_like;
}

// The message without a name that has this id, expired or not.
std::optional<held> find_by_id(work& w, queue_state& q, const message_id& id) {
  auto h = read(w, q, {id.low});
  if (!w.ok()) return std::nullopt;
  if (!h || h->item().id != id) {
    const auto at = w.state().get(key::id(q.record.number, id));
    h = at ? read(w, q, decode_places(*at).front()) : std::nullopt;
  }
  if (!h || !h->item().name.empty()) return std::nullopt;
  return h;
}

} // namespace

void show_alone(work& w, queue_state& q, const message& m) {
  queue_record& r = q.record;
  if (m.hidden_until != no_instant || is_fresh(r, m)) return;
  ++r.ready;
  q.line_begins = std::min(q.line_begins, m.place.value);
  r.raised_ready += m.attributes.priority > 0 ? 1 : 0;
  w.state().put(key::ready(r.number, m.attributes.priority, m.place), {}, std::nullopt);
}
void hide_alone(work& w, queue_state& q, const message& m) {
  queue_record& r = q.record;
  if (m.hidden_until != no_instant || is_fresh(r, m)) return;
  --r.ready;
  r.raised_ready -= m.attributes.priority > 0 ? 1 : 0;
  w.state().erase(key::ready(r.number, m.attributes.priority, m.place), {});
}

std::optional<held> hold(const queue_record& q, place at, std::string stored) {
  std::optional<held> out(std::in_place);
  const bool is_whole = decode_message(at, stored, out->now);
  BURROW_ASSERT(is_whole);
  out->stored = std::move(stored);
  const instant indexed = out->item().expires;
  if (q.retention.is_running()) apply_retention(q.retention, out->now);
  if (out->item().expires != indexed) out->old_expiry = indexed;
  return out;
}

std::optional<held> read(work& w, const queue_state& q, place at) {
  auto bytes = w.state().get(key::message(q.record.number, at));
  if (!bytes) return std::nullopt;
  return hold(q.record, at, std::move(*bytes));
}

std::optional<held> find(work& w, queue_state& q, std::string_view id) {
  if (!q.exists()) return std::nullopt;
  if (const auto at = w.state().get(key::name(q.record.number, id))) {
    auto h = read(w, q, decode_places(*at).front());
    if (!w.ok()) return std::nullopt;
    BURROW_ASSERT(h);
    if (!h->item().is_gone(w.now())) return h;
    expire(w, q, *h);
  }
  const auto parsed = message_id::parse26(id);
  if (!parsed || !w.ok()) return std::nullopt;
  auto h = find_by_id(w, q, *parsed);
  if (!h || !h->item().is_gone(w.now())) return h;
  expire(w, q, *h);
  return std::nullopt;
}

bool is_free(work& w, queue_state& q, std::string_view id) {
  if (!q.exists()) return true;
  if (const auto at = w.state().get(key::name(q.record.number, id))) {
    auto h = read(w, q, decode_places(*at).front());
    if (!w.ok()) return false;
    BURROW_ASSERT(h);
    if (!h->item().is_gone(w.now())) return false;
    // Not moved from here: that could make room for it in yet another queue, and so on without an end.
    free_name(w, q, h->now);
    h->now.unnamed = true;
    save(w, q, *h);
  }
  const auto parsed = message_id::parse26(id);
  if (!parsed || !w.ok()) return w.ok();
  const auto h = find_by_id(w, q, *parsed);
  return !h || h->item().is_gone(w.now());
}

errc append(work& w, queue_state& q, message m, held& made) {
  queue_record& r = q.record;
  if (r.number.value == 0) r.number = {w.number()};
  if (const errc problem = draw_new(w, q, m); problem != errc::ok) return problem;
  enter_new(w, q, std::move(m), made);
  return errc::ok;
}

void readmit(work& w, queue_state& q, stored_message m) {
  m.ended = false; // that its ttl ran out is found out again
  enter(w, q, m, true);
}

void append_moved(work& w, queue_state& q, message m, held& made) {
  queue_record& r = q.record;
  if (!m.name.empty() && !is_free(w, q, m.name)) m.name.clear();
  const bool fresh = r.number.value == 0;
  if (fresh) r.number = {w.number()};
  m.place = {w.number()};
  // An id comes twice only from a shard that lost data it had acknowledged.
  const auto is_id = [&] {
    if (w.state().get(key::id(r.number, m.id)).has_value()) return true;
    const bool from_here = (m.id.high & 0xFFFF) == w.shard().value;
    const auto h = from_here ? read(w, q, {m.id.low}) : std::nullopt;
    return h && h->item().id == m.id;
  };
  const auto is_name = [&] {
    return m.name.empty() && r.id_like > 0 && w.state().get(key::name(r.number, m.id.text26())).has_value();
  };
  // Each try is another place. If a client has used all these ids as names, the last one stays: the name then wins
  // a lookup, and the message is still listed, claimed and acknowledged.
  const int tries_max = w.version() >= version_few_id_tries ? 4 : 1000;
  for (int tries = 0; tries < tries_max && !fresh && w.ok() && (is_id() || is_name()); ++tries) {
    m.place = {w.number()};
    m.id = message_id::make(w.now().ms, w.shard(), m.place.value);
  }
  if (w.ok()) enter_new(w, q, std::move(m), made);
}

void put_back(work& w, queue_state& q, message m, held& made) {
  queue_record& r = q.record;
  // A message with a group ends the fresh part, and the fresh messages after it have no ready keys.
  const bool splits_fresh = mode_of(r, m) != group_mode::none && m.place >= r.head && m.place < r.tail &&
                            r.visible > r.ready + r.groups.behind;
  if (splits_fresh || !is_free(w, q, m.shown_id())) return append_moved(w, q, std::move(m), made);
  if (r.number.value == 0) r.number = {w.number()};
  r.first = std::min(r.first, m.place);
  q.line_begins = std::min(q.line_begins, m.place.value);
  enter_new(w, q, std::move(m), made, false);
}

void end_line(work& w, const queue_state& q) {
  w.state().erase(key::line_of(q.record.number), std::string_view(q.key).substr(1));
  --w.edit_shard().lines;
}

void detach(work& w, queue_state& q, const held& h) {
  queue_record& r = q.record;
  const message& m = h.item();
  leave_hide(w, q, h.now);
  if (!h.now.lined && mode_of(r, m) != group_mode::none) group_loses(w, q, m);
  leave_expiry(w, q, h);
  free_name(w, q, h.now);
  if (has_own_id(m)) w.state().erase(key::id(r.number, m.id), encode_place(m.place));
  r.bytes -= m.body.size;
  r.surcharge.messages -= h.now.surcharge;
  r.raised -= m.attributes.priority > 0 ? 1 : 0;
  r.moves.lettered -= m.dead_letter ? 1 : 0;
  w.state().erase(key::message(r.number, m.place), h.stored);
  q.changed = true;
}

void line_up(work& w, queue_state& q, held& h, bool ended) {
  message& m = h.item();
  leave_hide(w, q, h.now);
  if (!h.now.lined && mode_of(q.record, m) != group_mode::none) group_loses(w, q, m);
  if (ended) {
    leave_expiry(w, q, h);
    h.old_expiry.reset();
    free_name(w, q, h.now);
    m.in_ttl_order = false;
    h.now.ttl_group = 0;
    h.now.ended = h.now.unnamed = true;
  } else if (!m.claimed) { // a claim found it visible: is_doomed() keeps it hidden from now on
    m.claimed = true;
    m.claim = {w.number()};
  }
  // It was visible: from now on it is as if delayed.
  if (m.hidden_until == no_instant) m.hidden_until = w.now();
  ++(m.claimed ? q.record.claimed : q.record.delayed);
  h.now.hide_group = 0;
  h.now.lined = true;
  enter_line(w, q, m);
  save(w, q, h);
}

void drop(work& w, queue_state& q, const held& h, going why) {
  BURROW_ASSERT(why != going::dead); // send_off() moves those
  detach(w, q, h);
  w.body_gone(h.item().body);
  ++(why == going::expired ? q.did.expired : q.did.deleted);
  switch (why) {
  case going::deleted: return note_consumer(w, q);
  case going::expired: return note_discard(w, q, discard_reason::expired, h.item());
  case going::dropped: return note_discard(w, q, discard_reason::dropped, h.item());
  case going::given_up: return note_discard(w, q, discard_reason::given_up, h.item());
  case going::dead: break;
  }
}

void set_hide(work& w, queue_state& q, held& h, instant until, bool by_claim) {
  message& m = h.item();
  const bool claimed = until != no_instant && by_claim;
  if (m.hidden_until == until && m.claimed == claimed) return;
  const bool was_hidden = m.hidden_until != no_instant, was_claimed = m.claimed, was_lined = h.now.lined;
  leave_hide(w, q, h.now);
  m.hidden_until = until;
  m.claimed = claimed;
  enter_hide(w, q, h.now);
  q.changed = true;
  const bool gets_visible = was_hidden && until == no_instant;
  if (mode_of(q.record, m) == group_mode::none) {
    q.shown += gets_visible ? 1 : 0;
    return;
  }
  if (was_lined)
    group_gains(w, q, m);
  else
    group_turns(w, q, m, !was_hidden, was_claimed);
  q.altered = q.altered || gets_visible;
}

void set_priority(work& w, queue_state& q, held& h, std::uint8_t priority) {
  auto& now = h.item().attributes.priority;
  if (now == priority) return;
  leave_hide(w, q, h.now);
  q.record.raised += std::uint64_t{priority > 0} - std::uint64_t{now > 0};
  now = priority;
  enter_hide(w, q, h.now);
  q.changed = true;
}

void save(work& w, queue_state& q, held& h) {
  if (h.old_expiry) reindex_expiry(w, q, h, false);
  w.state().put(key::message(q.record.number, h.item().place), encode(h.now), h.stored);
  q.changed = true;
}

} // namespace burrow::queue
