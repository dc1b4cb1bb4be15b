// Takes in the model: which messages they get, and what a claim does to them.
#include "test/support/queue/queue_model_turn.hpp"

namespace burrow::test {

using namespace queue;

void queue_model::grant(turn& t, entry& e, const queue::take& what, claim_id claim) {
  if (sqs_rules{*this}.is_spent(t.ref, e) && e.m.hidden_until == no_instant)
    wrong += "a message is claimed once too often\n";
  if (what.ttl) sqs_rules{*this}.set_ttl(e.m, t.now(), *what.ttl);
  if (what.named) claim_rules{*this}.outlive_claim(t, e, *what.hide, what.grace);
  if (e.m.rerun_at != no_instant) job_rules::forget_claims(e.m);
  if (version >= 5 && e.m.first_claimed == no_instant) e.m.first_claimed = t.now();
  e.m.hidden_until = t.now() + *what.hide;
  e.m.claimed = true;
  e.m.claim = claim;
  if (version >= 7 && rules_of(t.ref).has_back_off() && e.m.lateness == late_retry::unknown)
    e.m.lateness = late_retry::none;
  ++e.m.claims;
  ++e.m.claims_total;
  ++e.m.revision;
  e.changed = e.reprieved = false;
}

namespace {

/// Whether the queue has as many claimed messages as it may.
bool is_full(const queue_model::messages& list, const queue_rules& rules, const queue::take& what) {
  const auto held = std::count_if(list.begin(), list.end(), [](const auto& e) { return e.m.claimed; });
  const auto most = rules.max_claimed.value_or(what.fallback.claimed_max);
  return most > 0 && static_cast<std::uint64_t>(held) >= most;
}

queue::take without_cursor(queue::take what) {
  what.from = {};
  return what;
}

errc refused(const queue_rules& rules, const queue::take& what, bool lifo, bool priorities) {
  if (what.action != take_action::change && rules.pause_take == true) return errc::queue_paused;
  const auto& from = what.from;
  if (from.after && from.lifo && (*from.lifo != lifo || from.priority.has_value() != priorities))
    return errc::invalid_cursor;
  return what.ttl && rules.too_long(*what.ttl) ? errc::ttl_too_long : errc::ok;
}

} // namespace

bool queue_model_state::takes_by_priority(const queue_ref& ref, const messages& list, const queue::take& what) const {
  const auto rules = rules_of(ref);
  const position& from = what.from;
  // A client's cursor has a direction. A later step of a call has a bound instead.
  const bool follows_cursors = rules.priority_max() == 0 && rules.grouping() == group_mode::none;
  const bool keeps_order = from.after && (from.lifo ? follows_cursors : what.below.has_value());
  return version >= 13 && keeps_order ? from.priority.has_value() : by_priority(rules, list);
}

std::function<bool(const message&)> queue_model::range_of(turn& t, const queue::take& what, bool lifo,
                                                          bool priorities) {
  std::optional<place> start = what.from.after;
  int from_priority = what.from.priority.value_or(0);
  if (const auto at = t.find(what.from.marker); !start && at != t.list.end()) {
    start = at->m.place;
    from_priority = at->m.attributes.priority;
  }
  return [=, below = what.below](const message& m) {
    const bool level = !priorities || m.attributes.priority == from_priority;
    if (start && priorities && m.attributes.priority > from_priority) return false;
    if (start && level && (lifo ? m.place >= *start : m.place <= *start)) return false;
    return !below || m.place < *below;
  };
}

void queue_model::take_matches(turn& t, const queue::take& what, const take_reply& real,
                               const std::function<bool(const message&)>& in_range, take_reply& out) {
  const auto rules = rules_of(t.ref);
  const auto [problem, from_line, by_place] = rules_for(t.ref, what, out.lifo);
  const bool claims = what.action == take_action::claim && what.hide && what.hide->count() > 0;
  const claim_id claim = real.items.empty() ? claim_id{} : real.items.front().claim;
  const bool counts_as_take = claims || (what.action == take_action::remove && !what.match_hidden);
  const auto room = [&](const message* m) {
    if (counts_as_take && out.count >= rate_allows(t.ref, t.now())) return false;
    return !claims || (m && m->claimed) || !is_full(t.list, rules, what);
  };
  const auto act = [&](entry& e) {
    if (claims) return grant(t, e, what, claim), false;
    if (what.action == take_action::remove)
      endings[t.ref].end(e.m, what.match_hidden || what.returns_nothing ? job_state::deleted : job_state::done,
                         t.now());
    return what.action == take_action::remove || change(t, e, what.ttl, what.hide);
  };
  std::uint64_t bytes = 0;
  bool beyond = false; // the limit was reached and something that matches lies ahead
  for (const place p : order_for(t.ref, t.list, what, real, out.lifo, wrong)) {
    const auto at = t.at(p);
    const bool live = at != t.list.end() && in_range(at->m) && (what.match_hidden || at->m.hidden_until == no_instant);
    const bool waits = live && counts_as_take && limits_of_groups[t.ref].allowance(at->m.attributes.group) == 0;
    if (out.count == what.limit) {
      beyond = beyond || live || !what.only.empty();
      continue;
    }
    if (!live || waits) continue;
    if (from_line && !what.only.empty() && !may_take(t.ref, t.list, at->m)) continue;
    if (what.batching == group_batching::one_per_group && claims && rules.grouping() == group_mode::fifo &&
        !may_take(t.ref, t.list, at->m))
      continue;
    if (!room(&at->m)) {
      if (!what.only.empty()) continue;
      break;
    }
    if (what.bytes_max > 0 && out.count > 0 && bytes + at->m.body.size > what.bytes_max) {
      out.more = true;
      break;
    }
    bytes += at->m.body.size;
    ++out.count;
    if (counts_as_take) limits_of_groups[t.ref].deliver(at->m.attributes.group);
    const bool goes = act(*at);
    out.items.push_back(at->m);
    if (goes) t.list.erase(at);
  }
  if (counts_as_take) job_rules{*this}.spend(t, out.count);
  if (!by_place && what.only.empty()) beyond = out.count == what.limit && can_take(t.ref);
  // Only the machine knows whose turn it is, and so whether that one is too large for this answer.
  const bool turns = from_line && !by_place && rules.grouping() == group_mode::fair;
  const bool may_not_fit = turns && what.bytes_max > 0 && out.count > 0 && can_take(t.ref);
  out.more = out.more || beyond || (real.more && (out.count == what.limit || may_not_fit)); // "more" may be wrong
}

take_reply queue_model::take(turn& t, const queue::take& what, const take_reply& real) {
  take_reply out;
  out.now = t.now();
  const auto rules = rules_of(t.ref);
  out.lifo = what.order == take_order::lifo || (what.order == take_order::queue_default && rules.lifo == true);
  const bool priorities = takes_by_priority(t.ref, t.list, what);
  out.queue_exists = !t.list.empty();
  out.problem = refused(rules, what, out.lifo, priorities);
  if (out.problem != errc::ok) return out;
  const bool claims = what.action == take_action::claim && what.hide && what.hide->count() > 0;
  if (claims && !real.items.empty()) {
    if (real.items.front().claim.value <= highest_) wrong += "claim id is not new\n";
    highest_ = real.items.front().claim.value;
  }
  const auto [problem, from_line, by_place] = rules_for(t.ref, what, out.lifo);
  out.problem = problem;
  if (problem != errc::ok) return out;
  // Only the machine knows whether a fair group over a lowered limit is still in line.
  const bool finds = rules.grouping() == group_mode::fair ? real.problem == errc::dedupe_full : can_take(t.ref);
  if (what.named && finds && what.bounds.keys_max > 0 && t.memory.keys.size() >= what.bounds.keys_max) {
    out.problem = errc::dedupe_full;
    return out;
  }
  if (version >= 6 && what.action == take_action::remove && from_line && !what.below && what.only.empty()) {
    const auto& from = what.from;
    const auto last = from.after ? t.at(*from.after) : from.marker.empty() ? t.list.end() : t.find(from.marker);
    if (last != t.list.end() && (!from.after || !from.lifo || last->m.hidden_until == no_instant)) {
      out.problem = errc::invalid_parameter;
      return out;
    }
  }
  const auto in_range =
      from_line ? range_of(t, without_cursor(what), out.lifo, false) : range_of(t, what, out.lifo, priorities);
  const bool went_far = claims && sqs_rules{*this}.divert(t);
  // What has left may come back, so a claim in order delivers nothing after it.
  const bool stops = went_far && rules.grouping() == group_mode::fifo && what.only.empty();
  auto rest = what;
  if (stops) rest.limit = static_cast<std::uint32_t>(real.count);
  take_matches(t, rest, real, in_range, out);
  if (stops) out.more = real.more;
  if (went_far && out.count == 0) out.more = true;
  if (what.named && out.count > 0) {
    const claim_id claim = out.items.front().claim;
    auto& record = t.memory.keys[claim_key(claim)] = {{}, t.now() + *what.hide, {}, true, false, claim, out, {}};
    if (!settings.contains(t.ref)) record.request = {0, 1};
    std::set<place> seen;
    record.taken.items.clear();
    for (const auto& m : out.items)
      if (seen.insert(m.place).second) record.taken.items.push_back(m);
  }
  out.queue_exists = !t.list.empty();
  out.visible_left = !takeable(t.ref, t.list, true).empty();
  return out;
}

} // namespace burrow::test
