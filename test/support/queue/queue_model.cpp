#include "cluster/queue/types/version.hpp"
#include "test/support/queue/queue_model_turn.hpp"

namespace burrow::test {

using namespace queue;

namespace {

errc guarded(const condition& g, const message* m) {
  const bool match = g.if_match_any || !g.if_match.empty();
  if (!m) return g.receipt ? errc::message_not_found : match ? errc::etag_mismatch : errc::ok;
  if (g.if_none_match) return errc::already_exists;
  if (g.receipt && (m->claim != *g.receipt || m->claim.value == 0)) return errc::receipt_stale;
  if (g.receipt_claims && m->claims != *g.receipt_claims) return errc::receipt_stale;
  if (g.receipt_place && m->place != *g.receipt_place) return errc::receipt_stale;
  if (!g.if_match.empty() && std::count(g.if_match.begin(), g.if_match.end(), m->version()) == 0)
    return errc::etag_mismatch;
  return errc::ok;
}

/// Only the machine draws places.
place new_place(const insert_result* real, std::uint64_t& highest, std::string& wrong) {
  const place at = real ? real->place : place{highest + 1};
  if (at.value <= highest) wrong += "the place of a message is not new\n";
  highest = std::max(highest, at.value);
  return at;
}

ttl_source inserted_ttl_source(const insert_item& item, std::uint16_t version) {
  if (!item.ttl) return ttl_source::queue;
  if (!item.default_ttl) return ttl_source::own;
  return version >= 9 ? ttl_source::presumed : ttl_source::queue;
}

} // namespace

/// What max_messages and max_bytes say; makes room if it is to be made.
errc queue_model::overflow(turn& t, const insert_item& item, bool replaces, std::uint64_t& dropped) {
  const auto rules = rules_of(t.ref);
  const auto old = replaces ? t.find(item.name)->m.place : place{};
  const auto over = [&] {
    std::uint64_t bytes = item.body_size + moving_bytes(t.ref), count = 1;
    for (const auto& e : t.list) {
      if (e.m.place == old) continue;
      bytes += e.m.body.size;
      ++count;
    }
    const auto messages_max = rules.max_messages.value_or(0), bytes_max = rules.max_bytes.value_or(0);
    return (messages_max > 0 && count > messages_max) || (bytes_max > 0 && bytes > bytes_max);
  };
  if (rules.max_bytes.value_or(0) > 0 && item.body_size > *rules.max_bytes)
    return version >= version_whole_queue_limits ? errc::body_too_large : errc::queue_full;
  if (rules.overflow == overflow_rule::drop_oldest) {
    std::uint64_t before = moving_bytes(t.ref);
    for (const auto& e : t.list) before += e.m.place == old ? 0 : e.m.body.size;
    for (auto at = t.list.begin(); over() && at != t.list.end();) {
      dropped += at->m.place == old ? 0U : 1U;
      if (at->m.place != old) endings[t.ref].end(at->m, job_state::dropped, t.now());
      at = at->m.place == old ? at + 1 : t.list.erase(at);
    }
    // What is moving away cannot be dropped.
    const auto most = std::max(before, rules.max_bytes.value_or(0));
    return over() && item.body_size + moving_bytes(t.ref) > most ? errc::busy : errc::ok;
  }
  // What is replaced by something no larger never makes a queue fuller.
  const bool grows = !replaces || item.body_size > t.find(item.name)->m.body.size;
  if (!replaces && rules.max_messages.value_or(0) > 0 && t.list.size() >= *rules.max_messages) return errc::queue_full;
  std::uint64_t bytes = item.body_size + moving_bytes(t.ref);
  for (const auto& e : t.list) bytes += e.m.place == old ? 0 : e.m.body.size;
  return grows && item.body_size > 0 && rules.max_bytes.value_or(0) > 0 && bytes > *rules.max_bytes ? errc::queue_full
                                                                                                    : errc::ok;
}

void queue_model::show(turn& t, entry& e) {
  if (e.m.hidden_until != no_instant) ++shown[t.ref];
  if (e.m.hidden_until != no_instant && version >= 6) e.visible_since = std::min(e.m.hidden_until, t.now());
  e.m.hidden_until = no_instant;
  e.m.claimed = false;
}

namespace {

/// What an insert says of a message, as its queue takes it.
void fill(message& m, const insert_item& item, const defaults& d, const queue_rules& rules, const apply_meta& meta,
          std::uint16_t version) {
  m.body = {meta.index, item.body, item.body_size, item.body_hash};
  m.attributes = item.attributes;
  if (!item.deduplication_id.empty()) m.attributes.producer = item.deduplication_id;
  if (version < 13 || !rules.accepts_any_priority())
    m.attributes.priority = std::min(item.attributes.priority, rules.priority_max());
  m.created = meta.now;
  const auto own = [](const auto& s, duration otherwise) { return s ? duration(std::chrono::seconds(*s)) : otherwise; };
  duration ttl = item.ttl.value_or(own(rules.default_ttl_s, d.ttl));
  if (rules.too_long(ttl)) ttl = own(rules.max_ttl_s, {});
  m.expires = until(meta.now, ttl);
  m.hidden_until = until(meta.now, item.hide.value_or(own(rules.default_hide_s, d.hide)));
  m.claim = {};
  m.claimed = false;
  m.claims = m.claims_total = 0;
  m.dead_letter.reset();
  m.lateness = late_retry::unknown;
  m.last_error.reset();
  m.notes.progress.clear();
  m.first_claimed = m.ttl_restarted = m.rerun_at = no_instant;
  if (item.due) {
    m.hidden_until = m.ttl_restarted = *item.due > meta.now ? *item.due : no_instant;
    m.expires = until(m.ttl_start(), ttl);
  }
  // The ttl began in the original, on which this queue's default_hide had no effect.
  const instant latest_start = item.hide || item.due ? std::max(meta.now, m.hidden_until) : meta.now;
  if (item.ttl && item.default_ttl && m.expires != no_instant)
    m.ttl_restarted = std::min(m.expires - *item.default_ttl, latest_start);
}

void keep_claim(message& replaced, const message& before, instant now) {
  replaced.rerun_at = std::max(replaced.hidden_until, now);
  replaced.hidden_until = before.hidden_until;
  replaced.claim = before.claim;
  replaced.claimed = true;
  replaced.claims = before.claims;
  replaced.claims_total = before.claims_total;
  replaced.first_claimed = before.first_claimed;
}

void report_stored(insert_result& out, const message& m, bool replaced) {
  out.status = replaced ? insert_status::replaced : insert_status::created;
  out.id = m.id;
  out.name = m.name;
  out.place = m.place;
  out.revision = m.revision;
  out.expires = m.expires;
}

/// As far as it determines the stored bytes.
message message_of(const insert_item& item) {
  message m;
  m.name = item.name;
  m.attributes = item.attributes;
  if (!item.deduplication_id.empty()) m.attributes.producer = item.deduplication_id;
  m.body.size = item.body_size;
  return m;
}

} // namespace

errc queue_model::store_one(turn& t, const insert_item& item, const queue::insert& whole, bool new_producer,
                            const insert_result* real, insert_result& out, std::uint64_t& dropped) {
  const defaults& d = whole.fallback;
  if (item.refused != errc::ok) return item.refused;
  if (is_beyond_longest_delay(item.due, t.now())) return errc::invalid_parameter;
  const auto rules = rules_of(t.ref);
  const auto body_max = rules.max_body.value_or(d.body_bytes_max);
  if (body_max > 0 && item.body_size > body_max) return errc::body_too_large;
  auto at = t.find(item.name);
  const bool found = at != t.list.end();
  if (const errc problem = guarded(item.guard, found ? &at->m : nullptr); problem != errc::ok) return problem;
  const bool waits = found && whole.waits_for_claim && at->m.claimed;
  if (waits && at->m.attributes.group != item.attributes.group) return errc::invalid_parameter;
  const auto producer = t.memory.producers.find(item.attributes.producer);
  const bool returns = item.sequence > 0 && producer != t.memory.producers.end() && producer->second.is_forgotten;
  const auto most = whole.bounds.producers_max;
  if ((new_producer || returns) && most > 0 && t.memory.remembered_producers() >= most) return errc::dedupe_full;
  const std::uint64_t counted = item.body_size + surcharge(message_of(item), t.list.size() - (found ? 1 : 0));
  const std::uint64_t size = counted + (new_producer ? limits::dedupe_record_bytes : 0);
  const std::uint64_t old = found ? at->m.body.size + at->surcharge : 0, stored = stored_bytes(t.ref.tenant);
  const bool is_there = !t.list.empty() || counts(t.ref);
  if (d.tenant_queues_max > 0 && !is_there && queue_count(t.ref.tenant) >= d.tenant_queues_max)
    return errc::quota_exceeded;
  if (d.tenant_bytes_max > 0 && size > old && stored + size - old > d.tenant_bytes_max) return errc::quota_exceeded;
  if (item.ttl && rules.too_long(*item.ttl)) return errc::ttl_too_long;
  if (rules.durability == durability_level::memory && item.attributes.persistent == true)
    return errc::durability_unavailable;
  if (const errc problem = overflow(t, item, found, dropped); problem != errc::ok) return problem;
  at = t.find(item.name);
  const bool has_groups = rules.grouping() != group_mode::none || regrouping.contains(t.ref);
  const bool goes = found && has_groups && at->m.attributes.group != item.attributes.group; // to the end
  if (goes) std::rotate(at, at + 1, t.list.end());
  entry& e = goes ? t.list.back() : found ? *at : t.list.emplace_back();
  message& m = e.m;
  const message before = m;
  e.changed = e.changed && waits;
  fill(m, item, d, rules, t.meta, version);
  if (!item.ttl && !item.due && starts_ttl_late(m.hidden_until - t.now(), m.expires - t.now())) {
    m.expires = m.hidden_until + (m.expires - t.now());
    m.ttl_restarted = m.hidden_until;
  }
  if (waits) keep_claim(m, before, t.now());
  if (version >= 5) m.ttl_from = inserted_ttl_source(item, version);
  if (found) {
    ++m.revision;
    if (before.hidden_until != no_instant && m.hidden_until == no_instant) ++shown[t.ref];
    if (goes) m.place = new_place(real, highest_, wrong);
  } else {
    m.name = item.name;
    m.place = new_place(real, highest_, wrong);
    m.id = real ? real->id : message_id{};
    if (real && m.id != message_id::make(t.now().ms, t.meta.shard, m.place.value, version >= 8))
      wrong += "id of a new message\n";
    if (m.hidden_until == no_instant) ++shown[t.ref];
  }
  e.surcharge = surcharge(m, t.list.size() - 1);
  endings[t.ref].arrive(m);
  report_stored(out, m, found);
  return errc::ok;
}

/// Whether the batch alone is more than the queue may hold.
static bool exceeds_limits(const queue::insert& batch, const insert_reply& outcome, const queue_rules& rules) {
  std::uint64_t messages = 0, bytes = 0;
  std::set<std::string> names;
  for (std::size_t n = batch.items.size(); n-- > 0;) {
    const auto& item = batch.items[n];
    if (outcome.items[n].status == insert_status::duplicate) continue;
    if (!item.name.empty() && !names.insert(item.name).second) continue;
    ++messages;
    bytes += item.body_size;
  }
  const auto messages_max = rules.max_messages.value_or(0), bytes_max = rules.max_bytes.value_or(0);
  return (messages_max > 0 && messages > messages_max) || (bytes_max > 0 && bytes > bytes_max);
}

insert_reply queue_model::insert(turn& t, const queue::insert& what, const insert_reply& real) {
  const messages before = t.list;
  const auto producers_before = t.memory.producers;
  const auto ids_before = t.memory.ids;
  const auto shown_before = shown;
  const auto endings_before = endings[t.ref];
  insert_reply out;
  if (rules_of(t.ref).pause_insert == true) {
    out.problem = errc::queue_paused;
    out.items.resize(what.items.size());
    for (auto& item : out.items) item.problem = errc::queue_paused;
    return out;
  }
  bool failed = false;
  for (std::size_t n = 0; n < what.items.size(); ++n) {
    auto& result = out.items.emplace_back();
    // The machine's answer for a rolled back item says nothing.
    const insert_result* given = n < real.items.size() && real.problem == errc::ok ? &real.items[n] : nullptr;
    const errc problem = insert_one(t, what.items[n], what, given, result, out.dropped);
    if (problem == errc::ok) continue;
    result = {};
    result.problem = problem;
    failed = true;
  }
  if (!what.atomic || !failed) return out;
  t.list = before;
  t.memory.producers = producers_before;
  t.memory.ids = ids_before;
  shown = shown_before;
  endings[t.ref] = endings_before;
  out.problem = errc::batch_rejected;
  out.dropped = 0;
  const bool never_fits = version >= version_whole_queue_limits && exceeds_limits(what, out, rules_of(t.ref));
  for (auto& result : out.items) {
    const errc problem = never_fits && result.problem == errc::queue_full ? errc::too_large : result.problem;
    result = {};
    result.problem = problem;
  }
  return out;
}

bool queue_model::change(turn& t, entry& e, const ttl_choice& ttl, const std::optional<duration>& hide) {
  if (!ttl && !hide) return false;
  if (ttl) sqs_rules{*this}.set_ttl(e.m, t.now(), *ttl);
  if (hide && hide->count() == 0 && e.m.rerun_at != no_instant) {
    job_rules{*this}.rerun(t.ref, e, t.now());
    return false;
  }
  if (hide && hide->count() == 0 && is_doomed(t.ref, e.m) && !sqs_rules{*this}.has_sqs_rule(t.ref)) {
    ++e.m.revision;
    const entry away = e;
    e.m.claim = {};
    e.m.hidden_until = no_instant;
    e.m.claimed = false;
    send_off(t.ref, away, t.now(), false);
    return true;
  }
  const bool has_default_ttl = e.m.ttl_from == ttl_source::queue || e.m.ttl_from == ttl_source::presumed;
  if (hide && !e.m.claimed && has_default_ttl && version >= 6) {
    const instant start = e.m.ttl_start(), due = t.now() + *hide;
    if (start > t.now() || (*hide > std::chrono::minutes(15) && starts_ttl_late(due - start, e.m.expires - start))) {
      if (e.m.expires != no_instant) e.m.expires = due + (e.m.expires - start);
      e.m.ttl_restarted = due;
    }
  }
  if (hide && hide->count() == 0) {
    show(t, e);
    e.m.claim = {};
  } else if (hide) {
    e.m.hidden_until = t.now() + *hide;
    e.m.claimed = e.m.claim.value != 0;
  }
  ++e.m.revision;
  e.changed = true;
  return false;
}

reply queue_model::targets(turn& t, const std::vector<target>& list, const queue::change* what) {
  targets_reply out;
  out.now = t.now();
  out.queue_exists = !t.list.empty();
  for (const auto& x : list) {
    auto& result = out.items.emplace_back();
    auto at = t.find(x.id);
    if (x.id.empty() && x.guard.receipt_place) at = t.at(*x.guard.receipt_place);
    const bool found = at != t.list.end();
    result.problem = guarded(x.guard, found ? &at->m : nullptr);
    if (result.problem == errc::ok && !found) result.problem = errc::message_not_found;
    const auto rules = rules_of(t.ref);
    if (result.problem == errc::ok && !x.guard.receipt && rules.require_receipt == true)
      result.problem = errc::receipt_required;
    if (result.problem == errc::ok && what && what->ttl && rules.too_long(*what->ttl))
      result.problem = errc::ttl_too_long;
    if (result.problem != errc::ok) continue;
    if (what && what->due) {
      result.problem = job_rules{*this}.reschedule(t, *at, *what);
      if (result.problem == errc::ok) result.item = at->m;
      continue;
    }
    const bool reruns = !what && x.guard.receipt && at->m.rerun_at != no_instant;
    if (reruns) job_rules{*this}.rerun(t.ref, *at, t.now());
    ttl_choice ttl = what ? what->ttl : ttl_choice{};
    if (ttl && ttl->count() > 0 && x.guard.receipt && at->m.rerun_at != no_instant && !at->m.is_gone(t.now() + *ttl))
      ttl.reset();
    if (what && !x.progress.empty() && x.guard.receipt && rules.keeps_endings() && at->m.rerun_at == no_instant) {
      at->surcharge += x.progress.size() - at->m.notes.progress.size();
      at->m.notes.progress = x.progress;
    }
    if (!what && !reruns) endings[t.ref].end(at->m, x.guard.receipt ? job_state::done : job_state::deleted, t.now());
    const bool goes = what ? change(t, *at, ttl, what->hide) : !reruns;
    result.item = at->m;
    if (goes) t.list.erase(at);
  }
  out.visible_left = !takeable(t.ref, t.list, true).empty();
  return out;
}

reply queue_model::unclaim(turn& t, const queue::unclaim& what) {
  done_reply out;
  const auto key = t.memory.keys.find(key_of(what.idempotency_key, what.step));
  if (!what.idempotency_key.empty() && key != t.memory.keys.end() && key->second.is_claim &&
      key->second.claim == what.claim) {
    if (key->second.answered_again) return out;
    t.memory.keys.erase(key);
  }
  for (const place p : what.places) {
    const auto at = t.at(p);
    if (at == t.list.end() || at->changed || at->m.claim != what.claim || at->m.claims == 0 || what.claim.value == 0)
      continue;
    out.changed = out.changed || at->m.claimed;
    if (at->m.rerun_at != no_instant) {
      job_rules{*this}.rerun(t.ref, *at, t.now());
      continue;
    }
    show(t, *at);
    at->m.claim = {};
    --at->m.claims;
    --at->m.claims_total;
    if (at->m.claims == 0 && !at->m.dead_letter) at->m.first_claimed = no_instant;
    ++at->m.revision;
  }
  if (out.changed) t.memory.keys.erase(claim_key(what.claim));
  return out;
}

reply queue_model::run_anew(const command& c, const apply_meta& meta, const reply& real) {
  turn t{.ref = c.queue, .meta = meta, .list = queues[c.queue], .memory = memories[c.queue]};
  reply out = done_reply{};
  floor_ = highest_;
  if (sqs_rules{*this}.is_outdated(c)) {
    auto& refused = out.emplace<take_reply>();
    refused.problem = errc::queue_not_found;
    refused.now = meta.now;
  } else if (const auto moved = run_move(c, meta, t, real))
    out = *moved;
  else if (const auto* i = std::get_if<queue::insert>(&c.what)) out = keyed_insert(t, *i, std::get<insert_reply>(real));
  else if (const auto* k = std::get_if<queue::take>(&c.what)) out = keyed_take(t, *k, std::get<take_reply>(real));
  else if (const auto* x = std::get_if<queue::change>(&c.what)) out = targets(t, x->targets, x);
  else if (const auto* r = std::get_if<queue::remove>(&c.what)) out = targets(t, r->targets, nullptr);
  else if (const auto* outcomes = std::get_if<queue::settle>(&c.what))
    out = job_rules{*this}.report(t, *outcomes);
  else if (const auto* n = std::get_if<queue::renew>(&c.what))
    out = claim_rules{*this}.renew(t, *n);
  else if (const auto* u = std::get_if<queue::unclaim>(&c.what)) out = unclaim(t, *u);
  else if (const auto* s = std::get_if<queue::configure>(&c.what))
    out = configure(t, *s, std::get<settings_reply>(real));
  else if (const auto* p = std::get_if<queue::purge>(&c.what))
    out = sqs_rules{*this}.purge(t, *p);
  else {
    out = real; // of the whole shard: nothing to see here
    if (std::holds_alternative<clock>(c.what)) end_regrouping();
  }
  std::erase_if(queues, [](const auto& q) { return q.second.empty(); });
  // A group that is over a bound which was lowered stays in line until its turn comes.
  if (rules_of(c.queue).grouping() == group_mode::fair && rules_of(c.queue).max_group_claimed.value_or(0) > 0) {
    if (auto* taken = std::get_if<take_reply>(&out)) taken->visible_left |= std::get<take_reply>(real).visible_left;
    if (auto* them = std::get_if<targets_reply>(&out)) them->visible_left |= std::get<targets_reply>(real).visible_left;
  }
  job_rules{*this}.hold_back(t, out);
  return out;
}

} // namespace burrow::test
