// What version 6 adds to the model for jobs: outcomes, back-off, rates, and replacements that wait for a claim.
#include "cluster/queue/types/back_off.hpp"
#include "test/support/queue/queue_model_turn.hpp"

#include <utility>

namespace burrow::test {

using namespace queue;

namespace {

std::int64_t period_ms(const queue_rules& rules) { return std::int64_t{1000} * rules.rate_period_s.value_or(1); }

duration at_most_half_of_ttl(duration delay, const message& item, instant start) {
  return item.expires == no_instant ? delay : std::min(delay, (item.expires - start) / 2);
}

bool is_too_late(duration delay, const message& item, instant start) {
  return item.expires != no_instant && delay > duration{0} && item.expires - (start + delay) < std::chrono::seconds(1);
}

duration shortened_once(duration delay, message& item, instant start) {
  if (!is_too_late(delay, item, start) || item.lateness == late_retry::shortened) return delay;
  item.lateness = late_retry::shortened;
  return at_most_half_of_ttl(delay, item, start);
}

} // namespace

std::int64_t queue_model_state::rate_credit(const queue_ref& ref, instant now) const {
  const auto rules = rules_of(ref);
  const std::int64_t full = period_ms(rules) * rules.burst();
  const auto last = credits.find(ref);
  if (last == credits.end()) return full;
  return std::min(full, last->second.amount + (now - last->second.at).count() * rules.rate.value_or(0));
}

std::uint64_t queue_model_state::rate_allows(const queue_ref& ref, instant now) const {
  const auto rules = rules_of(ref);
  return rules.has_rate() ? static_cast<std::uint64_t>(rate_credit(ref, now) / period_ms(rules)) : ~std::uint64_t{0};
}

void queue_model::job_rules::spend(turn& t, std::uint64_t taken) const {
  const auto rules = model.rules_of(t.ref);
  if (!rules.has_rate()) return;
  const std::int64_t left = model.rate_credit(t.ref, t.now()) - static_cast<std::int64_t>(taken) * period_ms(rules);
  model.credits[t.ref] = {left, t.now()};
}

void queue_model::job_rules::change_rate(turn& t, const queue_rules& next) const {
  const auto before = model.rules_of(t.ref);
  std::int64_t used = period_ms(before) * before.burst() - model.rate_credit(t.ref, t.now());
  model.credits.erase(t.ref);
  if (!before.has_rate() || !next.has_rate()) return;
  if (period_ms(before) != period_ms(next)) used = (used + period_ms(before) - 1) / period_ms(before) * period_ms(next);
  model.credits[t.ref] = {std::max<std::int64_t>(period_ms(next) * next.burst() - used, 0), t.now()};
}

void queue_model::job_rules::hold_back(turn& t, reply& out) const {
  if (model.rate_allows(t.ref, t.now()) > 0) return;
  if (auto* const taken = std::get_if<take_reply>(&out)) taken->visible_left = false;
  if (auto* const changed = std::get_if<targets_reply>(&out)) changed->visible_left = false;
}

void queue_model::job_rules::forget_claims(message& item) {
  item.claim = {};
  item.claims = item.claims_total = 0;
  item.lateness = late_retry::unknown;
  item.first_claimed = item.rerun_at = no_instant;
}

errc queue_model::job_rules::reschedule(turn& t, entry& stored, const queue::change& command) const {
  message& item = stored.m;
  if (is_beyond_longest_delay(command.due, t.now())) return errc::invalid_parameter;
  if (item.claimed) return errc::message_claimed;
  const auto rules = model.rules_of(t.ref);
  duration ttl{0};
  if (item.expires != no_instant) ttl = item.expires - (item.ttl_start() < item.expires ? item.ttl_start() : t.now());
  if (item.expires != no_instant && rules.too_long(ttl)) ttl = std::chrono::seconds(rules.max_ttl_s.value_or(0));
  if (command.ttl) item.ttl_from = ttl_source::own;
  item.ttl_restarted = std::max(command.due.value_or(no_instant), t.now());
  item.expires = until(item.ttl_restarted, command.ttl.value_or(ttl));
  item.claim = {};
  ++item.revision;
  stored.changed = true;
  delay_until(t.ref, stored, item.ttl_restarted, t.now());
  return errc::ok;
}

void queue_model::job_rules::delay_until(const queue_ref& ref, entry& stored, instant due, instant now) const {
  if (due <= now && stored.m.hidden_until != no_instant) {
    ++model.shown[ref];
    if (model.version >= 6) stored.visible_since = std::min(stored.m.hidden_until, now);
  }
  stored.m.hidden_until = due > now ? due : no_instant;
  stored.m.claimed = false;
}

void queue_model::job_rules::rerun(const queue_ref& ref, entry& stored, instant now) const {
  delay_until(ref, stored, stored.m.rerun_at, now);
  forget_claims(stored.m);
  ++stored.m.revision;
  stored.changed = false;
}

void queue_model::job_rules::end_hide(const queue_ref& ref, entry& stored, instant now) const {
  message& item = stored.m;
  if (item.rerun_at != no_instant) return rerun(ref, stored, now);
  const auto rules = model.rules_of(ref);
  if (rules.has_back_off() && item.claimed && !model.is_doomed(ref, item)) {
    const instant end = item.hidden_until;
    const duration delay = back_off(rules, item);
    const bool lacks_target = rules.dead_letter && (!item.dead_letter || item.dead_letter->hops < 8);
    if (item.lateness == late_retry::unknown) {
      item.hidden_until = end + at_most_half_of_ttl(delay, item, end);
    } else if (lacks_target && is_too_late(delay, item, end)) {
      item.lateness = late_retry::shortened;
      item.hidden_until = std::max(end + delay, item.expires);
    } else {
      item.hidden_until = end + shortened_once(delay, item, end);
    }
  }
  delay_until(ref, stored, item.hidden_until, now);
}

bool queue_model::job_rules::lacks_time(const queue_ref& ref, const message& item) const {
  const auto rules = model.rules_of(ref);
  return item.lateness != late_retry::unknown && item.claimed && item.rerun_at == no_instant && rules.has_back_off() &&
         !model.is_doomed(ref, item) && is_too_late(back_off(rules, item), item, item.hidden_until) &&
         can_leave(ref, item);
}

bool queue_model::job_rules::can_leave(const queue_ref& ref, const message& item) const {
  const auto rule = model.rules_of(ref).dead_letter;
  if (!rule || (item.dead_letter && item.dead_letter->hops >= 8)) return false;
  return !sqs_rules{model}.has_sqs_rule(ref) || rule->shard != model.own_shard ||
         model.settings.contains({ref.tenant, rule->queue});
}

target_result queue_model::job_rules::settle_one(turn& t, messages::iterator at, const settle_target& report) const {
  using enum job_outcome;
  message& item = at->m;
  const auto staying = [&]() -> target_result {
    if (item.hidden_until == no_instant) return {errc::ok, item, settled_state::visible};
    return {errc::ok, item, settled_state::delayed, item.hidden_until - t.now()};
  };
  if (report.outcome == release && report.after)
    model.limits_of_groups[t.ref].release(item.attributes.group, *report.after);
  if (item.rerun_at != no_instant && report.guard.receipt) {
    rerun(t.ref, *at, t.now());
    return staying();
  }
  if (report.outcome == done) {
    auto& ending = model.endings[t.ref].end(item, report.guard.receipt ? job_state::done : job_state::deleted, t.now());
    if (report.guard.receipt) ending.result = report.result;
    target_result deleted{errc::ok, item, settled_state::deleted};
    t.list.erase(at);
    return deleted;
  }
  if (report.outcome == reject && !can_leave(t.ref, item)) return {errc::no_dead_letter, std::nullopt};
  if (report.outcome != release && !report.error.empty()) {
    at->surcharge += report.error.size() - (item.last_error ? item.last_error->text.size() : 0);
    item.last_error = job_error{report.error, t.now()};
  }
  const auto rules = model.rules_of(t.ref);
  item.claim = {};
  ++item.revision;
  const bool is_last = report.outcome == retry && rules.dead_letter && item.claims >= rules.dead_letter->max_claims;
  duration delay = report.after.value_or(report.outcome == retry ? back_off(rules, item) : duration{0});
  if (report.outcome == release && item.claims > 0) --item.claims;
  const bool is_late = model.version >= 7 && report.outcome != reject && !is_last && is_too_late(delay, item, t.now());
  if (report.outcome == reject || ((is_last || is_late) && can_leave(t.ref, item))) {
    entry away = *at;
    if (is_late) away.m.lateness = late_retry::given_up;
    away.m.rejected = report.outcome == reject;
    item.hidden_until = no_instant;
    item.claimed = false;
    target_result dead{errc::ok, item, settled_state::dead};
    t.list.erase(at);
    model.send_off(t.ref, std::move(away), t.now(), false);
    return dead;
  }
  at->changed = true;
  delay = model.version >= 7 ? shortened_once(delay, item, t.now()) : at_most_half_of_ttl(delay, item, t.now());
  delay_until(t.ref, *at, t.now() + delay, t.now());
  return staying();
}

reply queue_model::job_rules::report(turn& t, const queue::settle& command) const {
  targets_reply out;
  out.now = t.now();
  out.queue_exists = !t.list.empty();
  const queue::change nothing;
  for (const auto& one : command.targets) {
    const auto found = std::get<targets_reply>(model.targets(t, {{one.id, one.guard}}, &nothing)).items.at(0);
    if (!found.item)
      out.items.push_back(found);
    else if (!one.guard.receipt && (one.outcome != job_outcome::done || model.version < 7))
      out.items.push_back({errc::receipt_required, std::nullopt});
    else
      out.items.push_back(settle_one(t, t.at(found.item->place), one));
  }
  out.visible_left = !model.takeable(t.ref, t.list, true).empty();
  return out;
}

} // namespace burrow::test
