// What version 5 adds to the model for SQS: retention, queues that have to exist, and dead-lettering by the next claim.
#include "cluster/queue/types/compat/settings_guard.hpp"
#include "test/support/queue/queue_model_turn.hpp"

#include <utility>

namespace burrow::test {

using namespace queue;
using std::chrono::seconds;

namespace {

duration model_retention(const queue_rules& rules, duration fallback) {
  const duration ttl = rules.default_ttl_s ? seconds(*rules.default_ttl_s) : fallback;
  return rules.too_long(ttl) ? seconds(rules.max_ttl_s.value_or(0)) : ttl;
}

/// Whether it follows the retention of its queue. Marks an old message that SQS seems to have sent under `retention`.
bool adopt(message& m, duration retention) {
  const bool like_sqs = m.name.empty() && m.attributes.content_type == "text/plain; charset=utf-8";
  const bool fits = m.expires == m.created + retention || m.expires == m.created + seconds(345'600);
  if (m.ttl_from == ttl_source::unknown && like_sqs && fits) m.ttl_from = ttl_source::presumed;
  return m.ttl_from == ttl_source::queue || m.ttl_from == ttl_source::presumed;
}

instant later_expiry(instant a, instant b) { return a == no_instant || b == no_instant ? no_instant : std::max(a, b); }

void follow(message& m, duration retention) {
  const instant expires = until(m.ttl_restarted == no_instant ? m.created : m.ttl_restarted, retention);
  m.expires = m.ttl_from == ttl_source::presumed ? later_expiry(m.expires, expires) : expires;
}

} // namespace

void queue_model::sqs_rules::set_ttl(message& m, instant now, duration ttl) const {
  m.expires = until(now, ttl);
  if (model.version >= 5) m.ttl_from = ttl_source::own;
}

bool queue_model::sqs_rules::has_sqs_rule(const queue_ref& ref) const {
  const auto rule = model.rules_of(ref).dead_letter;
  return model.version >= 5 && rule && !rule->resets_ttl;
}

bool queue_model::sqs_rules::is_spent(const queue_ref& ref, const entry& e) const {
  const auto rule = model.rules_of(ref).dead_letter;
  if (!rule || !has_sqs_rule(ref) || e.reprieved) return false;
  message claimed = e.m;
  claimed.claimed = true;
  return model.is_doomed(ref, claimed) &&
         (rule->shard != model.own_shard || model.settings.contains({ref.tenant, rule->queue}));
}

bool queue_model::sqs_rules::outlives_expiry(const queue_ref& ref, const entry& e) const {
  entry copy = e;
  copy.reprieved = false;
  return is_spent(ref, copy) && e.m.hidden_until <= e.m.expires && sqs_terms(ref, copy).ttl;
}

queue_model::move_terms queue_model::sqs_rules::sqs_terms(const queue_ref& ref, entry& e) const {
  const auto rules = model.rules_of(ref);
  const seconds fallback(rules.dead_letter.value().fallback_ttl_s);
  move_terms terms{std::nullopt, rules.grouping() != group_mode::fifo, e};
  if (adopt(e.m, model_retention(rules, fallback))) terms.ttl = fallback;
  return terms;
}

duration queue_model::sqs_rules::inherited_ttl(const queue_ref& source, const message& item, instant now) const {
  const auto rules = model.rules_of(source);
  const seconds fallback(rules.dead_letter.value().fallback_ttl_s);
  const instant by_defaults = later_expiry(until(now, fallback), until(now, model_retention(rules, fallback)));
  const instant expires = later_expiry(by_defaults, item.expires);
  return expires == no_instant ? duration{0} : expires - now;
}

void queue_model::sqs_rules::retain(const queue_ref& to, message& m, const move_terms& terms, instant now) const {
  if (!terms.ttl) return;
  if (!terms.keeps_start) m.ttl_restarted = now;
  if (m.hidden_until != no_instant) m.ttl_restarted = m.hidden_until; // a delayed copy
  follow(m, model_retention(model.rules_of(to), *terms.ttl));
  m.expires = later_expiry(m.expires, now + duration{1});
  if (model.version < 5)
    m.ttl_restarted = no_instant;
  else if (m.ttl_from != ttl_source::presumed)
    m.ttl_from = ttl_source::queue;
}

void queue_model::sqs_rules::apply_retention(turn& t, const queue_rules& before, duration fallback) const {
  const duration retention = model_retention(model.rules_of(t.ref), fallback);
  for (auto& e : t.list) {
    message& m = e.m;
    if (!adopt(m, model_retention(before, fallback))) continue;
    if (!m.claimed && m.hidden_until != no_instant && model.starts_ttl_late(m.hidden_until - m.ttl_start(), retention))
      m.ttl_restarted = m.hidden_until;
    follow(m, retention);
  }
  model.settle_queue(t.ref, t.now());
}

void queue_model::sqs_rules::extend_retention(turn& t, const queue_rules& before, duration fallback) const {
  const auto rules = model.rules_of(t.ref);
  const duration was = model_retention(before, fallback), next = model_retention(rules, fallback);
  const bool is_raised = was != duration{0} && (next == duration{0} || next > was);
  const bool is_first = model.version >= 8 && !before.default_ttl_s;
  if (model.version < 7 || !rules.default_ttl_s || !(is_raised || is_first)) return;
  for (auto& e : t.list) {
    message& m = e.m;
    if (!adopt(m, was)) continue;
    if (!m.claimed && m.hidden_until != no_instant && model.starts_ttl_late(m.hidden_until - m.ttl_start(), next))
      m.ttl_restarted = m.hidden_until;
    m.expires = later_expiry(m.expires, until(m.ttl_start(), next));
  }
}

void queue_model::sqs_rules::put_back(const leaving_one& refused, instant now) const {
  const auto rules = model.rules_of(refused.from);
  entry e{refused.original.value().m, false, refused.task == 0};
  message& m = e.m;
  m.hidden_until = m.rerun_at = no_instant;
  m.claimed = m.rejected = false;
  m.lateness = late_retry::unknown;
  if (rules.grouping() != group_mode::none) m.attributes.priority = 0;
  const instant before = m.expires;
  if (rules.default_ttl_s && (m.ttl_from == ttl_source::queue || m.ttl_from == ttl_source::presumed))
    follow(m, model_retention(rules, {}));
  m.expires = later_expiry(before, m.expires);
  m.notes.progress.clear();
  if (refused.task == 0 && m.is_gone(now)) return model.endings[refused.from].correct(m, job_state::expired);
  m.expires = later_expiry(m.expires, now + duration{1});
  const auto real = model.learn(refused.from, m.body);
  if (!real) {
    model.wrong += "a refused message is not back in " + refused.from.queue + '\n';
    return;
  }
  auto& list = model.queues[refused.from];
  const bool taken = std::ranges::any_of(list, [&](const entry& x) { return x.m.shown_id() == m.shown_id(); });
  const bool kept = real->place == m.place && real->id == m.id && real->name == m.name;
  if (!kept && !taken && m.attributes.group.empty()) model.wrong += "a refused message is not back at its place\n";
  m.place = real->place;
  m.id = real->id;
  m.name = real->name;
  model.endings[refused.from].arrive(m);
  model.highest_ = std::max(model.highest_, m.place.value);
  e.surcharge = model.surcharge(m, list.size());
  if (model.version >= 6) e.visible_since = now;
  list.push_back(std::move(e));
  std::ranges::sort(list, {}, [](const entry& x) { return x.m.place; });
  ++model.shown[refused.from];
}

reply queue_model::sqs_rules::purge(turn& t, const queue::purge& what) const {
  if (what.unless_configured && model.version >= 5 && model.settings.contains(t.ref)) return purge_reply{};
  if (what.forget_ids) t.memory.ids.clear();
  model.limits_of_groups[t.ref].purge();
  for (auto& [key, one] : model.leaving) one.purged = one.purged || one.from == t.ref;
  if (!t.list.empty()) {
    model.regrouping.erase(t.ref);
    model.shown.erase(t.ref);
  }
  return purge_reply{std::exchange(t.list, {}).size()};
}

bool queue_model::sqs_rules::is_outdated(const command& c) const {
  const auto* what = std::get_if<queue::take>(&c.what);
  if (model.version < 5 || what == nullptr || what->request_hash.high != incarnation_guard_tag) return false;
  const auto kept = model.settings.find(c.queue);
  return kept == model.settings.end() || kept->second.created > what->request_hash.low;
}

// How far a claim gets depends on whose turn it is, so the model asks. grant() finds a message that should have left.
bool queue_model::sqs_rules::divert(turn& t) const {
  messages away;
  std::erase_if(t.list, [&](const entry& e) {
    const bool goes = e.m.hidden_until == no_instant && is_spent(t.ref, e) && !model.learn(t.ref, e.m.body);
    if (goes) away.push_back(e);
    return goes;
  });
  for (const auto& e : away) model.send_off(t.ref, e, t.now(), false);
  return !away.empty() && model.rules_of(t.ref).dead_letter.value().shard != model.own_shard;
}

} // namespace burrow::test
