#include "cluster/queue/takes/claims.hpp"
#include "cluster/queue/commands.hpp"
#include "cluster/queue/expiry/deadlines.hpp"
#include "cluster/queue/expiry/retention.hpp"
#include "cluster/queue/quota.hpp"
#include "cluster/queue/retries/deduplication.hpp"
#include "cluster/queue/retries/idempotency.hpp"
#include "cluster/queue/shares.hpp"
#include "cluster/queue/size_limits.hpp"
#include "cluster/queue/subscriptions/copies.hpp"
#include "cluster/queue/takes/walk.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

// Sets all that an insert says of a message; a replaced one keeps id, place and name.
void fill(message& m, const insert_item& item, const body_ref& body, work& w) {
  m.body = body;
  const auto priority = m.attributes.priority; // already what the queue makes of it
  m.attributes = item.attributes;
  m.attributes.priority = priority;
  m.created = w.now();
  m.claim = {};
  m.claims = m.claims_total = 0;
  m.dead_letter.reset();
  m.ttl_restarted = m.first_claimed = no_instant;
  const ttl_source source = item.ttl ? ttl_source::own : ttl_source::queue;
  m.ttl_from = w.version() >= version_retention ? source : ttl_source::unknown;
}

// A priority that the queue does not have counts as its highest.
std::uint8_t priority_in(const queue_state& q, const insert_item& item) {
  return std::min(item.attributes.priority, q.record.rules.priority_max());
}

errc replace(work& w, queue_state& q, held& h, const insert_item& item, const body_ref& body, instant expires,
             instant hidden_until) {
  w.body_gone(h.item().body);
  q.record.moves.lettered -= h.item().dead_letter ? 1 : 0;
  set_priority(w, q, h, priority_in(q, item));
  q.record.bytes += body.size;
  q.record.bytes -= h.item().body.size;
  fill(h.item(), item, body, w);
  ++h.item().revision;
  h.now.changed = false;
  set_expiry(w, q, h, expires);
  set_hide(w, q, h, hidden_until, false);
  save(w, q, h);
  q.altered = true;
  return errc::ok;
}

// In a line of groups a message cannot change to another one where it stands: it comes in anew, with its id.
errc replace_at_end(work& w, queue_state& q, held& h, const insert_item& item, const body_ref& body, instant expires,
                    instant hidden_until) {
  message m = h.item();
  w.body_gone(m.body);
  detach(w, q, h);
  m.attributes.priority = priority_in(q, item);
  fill(m, item, body, w);
  m.expires = expires;
  m.hidden_until = hidden_until;
  m.claimed = m.in_ttl_order = false;
  ++m.revision;
  append_moved(w, q, std::move(m), h);
  q.altered = true;
  return errc::ok;
}

// Drops the oldest messages until one more of `size` bytes fits, as far as the work bound goes: a bound that was
// lowered is reached in steps. One that is about to be replaced stays, and keeps its place. Errors: busy, when the work
// bound does not even let go as much as comes in.
// Hidden and claimed messages are dropped too; otherwise claims could fill the queue.
errc drop_oldest(work& w, queue_state& q, size_limits most, std::uint64_t size, const held* replaced,
                 std::uint64_t& dropped) {
  const queue_record& r = q.record;
  const std::uint64_t kept = replaced != nullptr ? replaced->item().body.size : 0;
  const std::uint64_t count = r.messages(), bytes = r.bytes - kept;
  const std::uint64_t more = replaced != nullptr ? 0 : 1;
  const auto over = [&] { return r.messages() + more > most.messages || r.bytes - kept + size > most.bytes; };
  if (!over()) return errc::ok;
  // The share of an item covers the first message that it displaces, or a full queue would need twice its share.
  if (w.version() >= version_shares) w.refund(1);
  walk oldest(w, q, {.match_hidden = true, .page = 16});
  bool first_left = false;
  while (over()) {
    const auto h = oldest.next();
    if (!w.ok()) return errc::not_here;
    if (!h) break;
    if (replaced != nullptr && h->item().place == replaced->item().place) {
      first_left = true;
      continue;
    }
    drop(w, q, *h, going::deleted);
    if (!w.ok()) return errc::not_here;
    ++dropped;
    // Those in line since their ttl ran out are passed over, and lie where they lie.
    if (first_left || q.record.moves.lined > 0) continue;
    // Nothing is left below, so no walk has to look there again.
    q.record.first = {h->item().place.value + 1};
    q.record.head = std::min(std::max(r.head, r.first), r.tail);
  }
  if (!over()) return errc::ok;
  const bool grew =
      r.messages() + more > std::max(count, most.messages) || r.bytes - kept + size > std::max(bytes, most.bytes);
  return grew ? errc::busy : errc::ok;
}

// What the queue's own settings have against a message. Errors: ttl_too_long, durability_unavailable, queue_full, busy.
errc admit_by_rules(work& w, queue_state& q, const insert_item& item, const defaults& fallback, const held* replaced,
                    std::uint64_t& dropped) {
  const std::uint64_t size = item.body_size;
  const queue_record& r = q.record;
  if (item.ttl && r.rules.too_long(bounded_ttl(item.ttl, {}))) return errc::ttl_too_long;
  if (r.rules.durability == durability_level::memory && item.attributes.persistent.value_or(false))
    return errc::durability_unavailable;
  if (const errc problem = check_body_fits(w, r, fallback, size); problem != errc::ok) return problem;
  const size_limits most = size_limits_of(r, fallback);
  if (r.rules.overflow == overflow_rule::drop_oldest) return drop_oldest(w, q, most, size, replaced, dropped);
  const std::uint64_t kept = replaced != nullptr ? replaced->item().body.size : 0;
  if (replaced == nullptr && r.messages() >= most.messages) return errc::queue_full;
  return size > kept && r.bytes - kept + size > most.bytes ? errc::queue_full : errc::ok;
}

// A default that nobody asked for is cut to what the queue allows.
duration ttl_of(const queue_rules& rules, const insert_item& item, const defaults& fallback) {
  return bounded_ttl(item.ttl, retention_of(rules, fallback.ttl));
}
duration hide_of(const queue_rules& rules, const insert_item& item, const defaults& fallback) {
  const auto own = rules.default_hide_s;
  return bounded_hide(item.hide, own ? duration(std::chrono::seconds(*own)) : fallback.hide);
}

errc store_one(work& w, queue_state& q, const insert_item& item, body_ref body, const insert& whole,
               const sequenced_item* known, insert_result& result, std::uint64_t& dropped) {
  const defaults& fallback = whole.fallback;
  if (item.refused != errc::ok) return item.refused;
  if (!item.name.empty() && !is_name(item.name)) return errc::invalid_name;
  const std::uint32_t body_max = q.record.rules.max_body.value_or(fallback.body_bytes_max);
  if (body_max > 0 && item.body_size - item.attributes.trailer_bytes > body_max) return errc::body_too_large;
  const auto copies = q.record.fanout.subscribers.empty() ? std::vector<queue_state*>() : open_delivery_queues(w, q);
  body.shared = !copies.empty();
  if (!w.spend(1 + copies.size())) return errc::busy;
  auto h = item.name.empty() ? std::nullopt : find(w, q, item.name);
  if (!w.ok()) return errc::not_here;
  if (const errc problem = check(item.guard, h ? &h->item() : nullptr); problem != errc::ok) return problem;
  std::uint64_t size = body.size * (1 + copies.size());
  if (const errc problem = known != nullptr ? room_for(w, q, *known, whole.bounds, size) : errc::ok;
      problem != errc::ok)
    return problem;
  if (const errc problem = admit(w, q, fallback, size, h ? h->item().body.size : 0); problem != errc::ok)
    return problem;
  if (q.record.has_settings()) {
    const errc problem = admit_by_rules(w, q, item, fallback, h ? &*h : nullptr, dropped);
    if (problem != errc::ok) return problem;
  }

  const duration ttl = ttl_of(q.record.rules, item, fallback), hide = hide_of(q.record.rules, item, fallback);
  const instant expires = ttl.count() == 0 ? no_instant : w.now() + ttl;
  const instant hidden_until = hide.count() == 0 ? no_instant : w.now() + hide;
  errc problem = errc::ok;
  if (h) {
    result.status = insert_status::replaced;
    const bool other_group = q.record.has_groups() && h->item().attributes.group != item.attributes.group;
    problem = (other_group ? replace_at_end : replace)(w, q, *h, item, body, expires, hidden_until);
  } else {
    result.status = insert_status::created;
    message m;
    m.name = item.name;
    m.attributes.priority = priority_in(q, item);
    fill(m, item, body, w);
    m.expires = expires;
    m.hidden_until = hidden_until;
    problem = append(w, q, std::move(m), h.emplace());
  }
  if (problem != errc::ok) return problem;
  ++q.did.inserted;
  const message& m = h->item();
  if (body.shared && w.ok()) make_copies(w, copies, m);
  result.id = m.id;
  result.name = m.name;
  result.place = m.place;
  result.revision = m.revision;
  result.expires = m.expires;
  result.ttl = ttl;
  return errc::ok;
}

errc put_one(work& w, queue_state& q, const insert_item& item, const body_ref& body, const insert& whole,
             insert_result& result, std::uint64_t& dropped) {
  std::optional<sequenced_item> known;
  if (is_sequenced(item)) {
    // Looked at first: the repeat of what was stored is none of what may refuse it by now.
    known = look_up(w, q, item);
    if (!w.ok()) return errc::not_here;
    if (known->duplicate) {
      if (!w.spend()) return errc::busy;
      result.status = insert_status::duplicate;
      result.name = item.name;
      return errc::ok;
    }
  }
  const errc problem = store_one(w, q, item, body, whole, known ? &*known : nullptr, result, dropped);
  if (known && problem == errc::ok) note_stored(w, q, item, *known);
  return problem;
}

body_ref body_of(const work& w, const insert_item& item) {
  return {w.index(), item.body, item.body_size, item.body_hash};
}

// Stores an item, unless one with its id was stored before: then that one's answer is this one's, too. `ids` gets what
// has to be forgotten one day.
errc put_item(work& w, queue_state& q, const insert_item& item, const insert& whole, insert_result& result,
              std::uint64_t& dropped, std::vector<std::string>& ids) {
  const body_ref body = body_of(w, item);
  if (item.once == once_in::always || item.refused != errc::ok)
    return put_one(w, q, item, body, whole, result, dropped);
  const known_id id = look_up_id(w, q, item);
  if (!w.ok()) return errc::not_here;
  if (id.first) {
    if (!w.spend()) return errc::busy;
    result.status = insert_status::duplicate;
    result.name = item.name;
    result.place = id.first->place;
    result.id = message_id::make(id.first->at.ms, w.shard(), id.first->place.value);
    return errc::ok;
  }
  if (id.stored.empty() && w.memory(q).ids >= limits::dedupe_ids_max) return errc::dedupe_full;
  const errc problem = put_one(w, q, item, body, whole, result, dropped);
  if (problem != errc::ok || result.status != insert_status::created) return problem;
  note_id(w, q, id, result.place, whole.bounds.window);
  ids.push_back(id.rest);
  return problem;
}

insert_result failure(errc problem) {
  insert_result result;
  result.problem = problem;
  return result;
}

// The whole request is refused, whatever is in it.
void refuse(work& w, const insert& what, errc problem, insert_reply& out) {
  out.problem = problem;
  for (const auto& item : what.items) {
    out.items.push_back(failure(problem));
    not_stored(w, item);
  }
}

// All or nothing, and it was nothing: who is not at fault has failed without a problem of its own.
void reject(work& w, queue_state& q, const insert& what, insert_reply& out) {
  w.roll_back(q);
  mark_oversized_batch(w, q.record, what, out);
  out.problem = errc::batch_rejected;
  out.dropped = 0;
  for (auto& result : out.items) {
    result = failure(result.status == insert_status::failed ? result.problem : errc::ok);
  }
  for (const auto& item : what.items) not_stored(w, item);
}

bool has_too_many_copies(const work& w, const queue_state& q, const insert& what) {
  const auto live = static_cast<std::size_t>(std::ranges::count_if(
      q.record.fanout.subscribers, [&](const subscriber& one) { return !one.has_expired(w.now()); }));
  return live > 0 && what.items.size() * (1 + live) > atomic_messages_max;
}

insert_reply put_all(work& w, queue_state& q, const insert& what) {
  insert_reply out;
  out.items.reserve(what.items.size());
  if (q.record.rules.pause_insert.value_or(false)) {
    refuse(w, what, errc::queue_paused, out);
    return out;
  }
  if (what.atomic && has_too_many_copies(w, q, what)) {
    refuse(w, what, errc::too_many_copies, out);
    return out;
  }
  if (what.atomic) w.mark(q);
  bool failed = false;
  std::vector<std::string> ids;
  for (const auto& item : what.items) {
    insert_result& result = out.items.emplace_back();
    result.problem = put_item(w, q, item, what, result, out.dropped, ids);
    if (!w.ok()) return out;
    if (result.problem == errc::ok && result.status != insert_status::duplicate) continue;
    not_stored(w, item);
    if (result.problem == errc::ok) continue;
    result = failure(result.problem);
    failed = true;
  }
  if (!ids.empty()) note_ids_due(w, q, ids, what.bounds.window);
  if (what.atomic && failed) reject(w, q, what, out);
  else if (what.atomic) w.keep();
  return out;
}

// The repeat of a batch: what was stored is answered as it was, and what was refused for want of room is tried again.
insert_reply put_rest(work& w, queue_state& q, const keyed_request& key, const insert& what) {
  insert_reply out = repeat_of(w, *key.record, what);
  const bool paused = q.record.rules.pause_insert.value_or(false);
  std::vector<std::string> ids;
  for (std::size_t n = 0; n < what.items.size(); ++n) {
    const insert_item& item = what.items[n];
    insert_result& result = out.items[n];
    if (result.status != insert_status::failed || !is_passing(result.problem) || paused) {
      not_stored(w, item);
      continue;
    }
    insert_result made;
    made.problem = put_item(w, q, item, what, made, out.dropped, ids);
    if (!w.ok()) return out;
    if (made.problem != errc::ok || made.status == insert_status::duplicate) not_stored(w, item);
    result = made.problem == errc::ok ? std::move(made) : failure(made.problem);
  }
  if (!ids.empty()) note_ids_due(w, q, ids, what.bounds.window);
  remember_more(w, q, key, out);
  return out;
}

} // namespace

void not_stored(work& w, const insert_item& item) {
  if (item.refused == errc::ok) w.body_gone(body_of(w, item));
}

insert_reply run(work& w, queue_state& q, const insert& what) {
  if (what.idempotency_key.empty()) return put_all(w, q, what);
  insert_reply out;
  auto key = recall(w, q, what.idempotency_key);
  if (!w.ok()) return out;
  if (key.is_repeat) {
    const bool same = key.record->request == what.request_hash &&
                      std::holds_alternative<remembered_insert>(key.record->answer);
    const bool as_long = same && what.items.size() == std::get<remembered_insert>(key.record->answer).size();
    // Keys outlive a partitioned queue. After its end, this shard gets other items of the batch than it remembers.
    if (!same || (!as_long && q.record.partition.has_layout())) {
      refuse(w, what, errc::idempotency_key_reused, out);
      return out;
    }
    if (w.version() >= version_repeats_refused && as_long) return put_rest(w, q, key, what);
    for (const auto& item : what.items) not_stored(w, item);
    return repeat_of(w, *key.record, what);
  }
  if (const errc problem = reserve(w, q, key, what.bounds, &what.fallback); problem != errc::ok) {
    refuse(w, what, problem, out);
    return out;
  }
  out = put_all(w, q, what);
  if (!w.ok()) return out;
  // What was refused may be sent again with the same key, and then be stored.
  if (is_worth_remembering(out)) remember(w, q, key, what.request_hash, to_remember(out));
  else release(w, q, key);
  return out;
}

} // namespace burrow::queue
