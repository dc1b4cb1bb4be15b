#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/retries/deduplication.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/size_limits.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/types/retention.hpp"
#include "cluster/queue/types/shares.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

/// The deadlines of an inserted message; no_instant = none.
struct insert_times {
  instant hidden_until, expires;
  instant ttl_start; ///< if that is the end of the delay
};

// Sets all that an insert says of a message; a replaced one keeps id, place and name.
void fill(message& m, const insert_item& item, const body_ref& body, const insert_times& times, work& w) {
  m.body = body;
  const auto priority = m.attributes.priority; // already what the queue makes of it
  m.attributes = item.attributes;
  m.attributes.priority = priority;
  m.created = w.now();
  m.claim = {};
  m.claims = m.claims_total = 0;
  m.dead_letter.reset();
  m.first_claimed = no_instant;
  m.ttl_restarted = times.ttl_start;
  const ttl_source source = item.ttl ? ttl_source::own : ttl_source::queue;
  m.ttl_from = w.version() >= version_retention ? source : ttl_source::unknown;
}

// A priority that the queue does not have counts as its highest.
std::uint8_t priority_in(const queue_state& q, const insert_item& item) {
  return std::min(item.attributes.priority, q.record.rules.priority_max());
}

errc replace(work& w, queue_state& q, held& h, const insert_item& item, const body_ref& body,
             const insert_times& times) {
  w.body_gone(h.item().body);
  q.record.moves.lettered -= h.item().dead_letter ? 1 : 0;
  set_priority(w, q, h, priority_in(q, item));
  q.record.bytes += body.size;
  q.record.bytes -= h.item().body.size;
  fill(h.item(), item, body, times, w);
  q.record.surcharge.messages -= h.now.surcharge;
  h.now.surcharge = w.version() >= version_counts_copies ? surcharge_of(h.item(), q.record.messages() - 1) : 0;
  q.record.surcharge.messages += h.now.surcharge;
  ++h.item().revision;
  h.now.changed = false;
  set_expiry(w, q, h, times.expires);
  set_hide(w, q, h, times.hidden_until, false);
  save(w, q, h);
  q.altered = true;
  return errc::ok;
}

// In a line of groups a message cannot change to another one where it stands: it comes in anew, with its id.
errc replace_at_end(work& w, queue_state& q, held& h, const insert_item& item, const body_ref& body,
                    const insert_times& times) {
  message m = h.item();
  remove_message(w, q, h, removal_reason::replaced);
  m.attributes.priority = priority_in(q, item);
  fill(m, item, body, times, w);
  m.expires = times.expires;
  m.hidden_until = times.hidden_until;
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
    remove_message(w, q, *h, removal_reason::dropped);
    if (!w.ok()) return errc::not_here;
    ++dropped;
    // Those in line since their ttl ran out are passed over, and lie where they lie.
    if (first_left || q.record.moves.lined > 0) continue;
    // Nothing is left below, so no walk has to look there again.
    advance_first(q, h->item().place);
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

insert_times times_of(work& w, const queue_rules& rules, const insert_item& item, const defaults& fallback) {
  const duration ttl = bounded_ttl(item.ttl, retention_of(rules, fallback.ttl));
  const duration delay = delay_of(rules, item, fallback);
  const bool starts_late = !item.ttl && is_long_delay(delay, ttl) && w.version() >= version_ttl_after_delay;
  const instant start = starts_late ? w.now() + delay : w.now();
  return {.hidden_until = delay.count() == 0 ? no_instant : w.now() + delay,
          .expires = ttl.count() == 0 ? no_instant : start + ttl,
          .ttl_start = starts_late ? start : no_instant};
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
  const std::uint64_t others = q.record.messages() - (h ? 1 : 0);
  std::uint64_t size = w.version() >= version_counts_copies ? counted_bytes(item, copies.size(), others)
                                                            : body.size * (1 + copies.size());
  const std::uint64_t replaced_size = h ? std::uint64_t{h->item().body.size} + h->now.surcharge : 0;
  if (const errc problem = known != nullptr ? room_for(w, q, *known, whole.bounds, size) : errc::ok;
      problem != errc::ok)
    return problem;
  if (const errc problem = admit(w, q, fallback, size, replaced_size); problem != errc::ok) return problem;
  if (q.record.has_settings()) {
    const errc problem = admit_by_rules(w, q, item, fallback, h ? &*h : nullptr, dropped);
    if (problem != errc::ok) return problem;
  }

  const insert_times times = times_of(w, q.record.rules, item, fallback);
  errc problem = errc::ok;
  if (h) {
    result.status = insert_status::replaced;
    const bool other_group = q.record.has_groups() && h->item().attributes.group != item.attributes.group;
    problem = (other_group ? replace_at_end : replace)(w, q, *h, item, body, times);
  } else {
    result.status = insert_status::created;
    message m;
    m.name = item.name;
    m.attributes.priority = priority_in(q, item);
    fill(m, item, body, times, w);
    m.expires = times.expires;
    m.hidden_until = times.hidden_until;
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
  result.ttl = m.expires == no_instant ? duration{0} : m.expires - w.now();
  return errc::ok;
}

errc put_one(work& w, queue_state& q, const insert_item& item, const body_ref& body, const insert& whole,
             insert_result& result, std::uint64_t& dropped, const refused_producers& refused) {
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
    if (const errc problem = refused.problem_for(item); problem != errc::ok) return problem;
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
              std::uint64_t& dropped, std::vector<std::string>& ids, const refused_producers& refused) {
  const body_ref body = body_of(w, item);
  if (item.once == once_in::always || item.refused != errc::ok)
    return put_one(w, q, item, body, whole, result, dropped, refused);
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
  const errc problem = put_one(w, q, item, body, whole, result, dropped, refused);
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
  refused_producers refused;
  for (const auto& item : what.items) {
    insert_result& result = out.items.emplace_back();
    result.problem = put_item(w, q, item, what, result, out.dropped, ids, refused);
    if (!w.ok()) return out;
    if (!what.atomic) refused.note(w, item, result.problem);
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
  refused_producers refused;
  for (std::size_t n = 0; n < what.items.size(); ++n) {
    const insert_item& item = what.items[n];
    insert_result& result = out.items[n];
    if (result.status != insert_status::failed || !is_passing(result.problem) || paused) {
      not_stored(w, item);
      continue;
    }
    insert_result made;
    made.problem = put_item(w, q, item, what, made, out.dropped, ids, refused);
    if (!w.ok()) return out;
    refused.note(w, item, made.problem);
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
