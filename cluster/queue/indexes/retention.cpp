#include "cluster/queue/indexes/retention.hpp"

#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/deadlines.hpp"
#include "cluster/queue/types/long_delays.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::size_t retention_page = 64;
constexpr unsigned index_shift = 16; ///< from a place to the log index that drew it

// What the SQS dialect of 0.1.0 stored.
constexpr std::string_view sqs_content_type = "text/plain; charset=utf-8";
constexpr std::chrono::seconds sqs_default_retention{345'600};

std::uint32_t whole_seconds(duration ttl) {
  return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::seconds>(ttl).count());
}

/// The next messages that the change has to reach. Their deadline groups are requested together, to load in one round.
std::vector<held> next_for_retention(work& w, const queue_record& r) {
  auto page = w.state().scan({.from = key::message(r.number, r.retention.next),
                              .to = key::message(r.number, r.retention.end),
                              .order = direction::ascending,
                              .items_max = retention_page});
  std::vector<held> out;
  out.reserve(page.items.size());
  for (auto& [key, bytes] : page.items) {
    const held& h = out.emplace_back(*hold(r, {key::last_number(key)}, std::move(bytes)));
    if (h.now.ttl_group != 0)
      static_cast<void>(w.state().get(key::group(r.number, h.indexed_expiry(), h.now.ttl_group)));
  }
  return out;
}

void store_retained(work& w, queue_state& q, held& h) {
  if (h.item().is_gone(w.now())) return expire(w, q, h);
  reindex_expiry(w, q, h, true);
  if (encode(h.now) != h.stored) save(w, q, h);
}

} // namespace

duration retention_of(const queue_rules& rules, duration fallback) {
  const duration ttl = rules.default_ttl_s ? std::chrono::seconds(*rules.default_ttl_s) : bounded_ttl({}, fallback);
  return rules.too_long(ttl) ? std::chrono::seconds(rules.max_ttl_s.value_or(0)) : ttl;
}

ttl_source source_of_ttl(const message& m, duration retention) {
  if (m.ttl_from != ttl_source::unknown || m.expires == no_instant) return m.ttl_from;
  const duration ttl = m.expires - m.created;
  const bool like_sqs = m.name.empty() && m.attributes.content_type == sqs_content_type;
  return like_sqs && (ttl == retention || ttl == sqs_default_retention) ? ttl_source::presumed : ttl_source::unknown;
}

instant expiry_under(const message& m, duration retention) {
  if (retention.count() == 0) return no_instant;
  const instant expires = m.ttl_start() + retention;
  if (m.ttl_from != ttl_source::presumed) return expires;
  return m.expires == no_instant ? no_instant : std::max(m.expires, expires);
}

void apply_retention(const retention_change& change, stored_message& x) {
  message& m = x.item;
  const bool replaced_since = m.body.index.value > change.end.value >> index_shift;
  // An unnamed message has expired, and another may have its name by now.
  if (m.place < change.next || m.place >= change.end || replaced_since || x.unnamed) return;
  m.ttl_from = source_of_ttl(m, std::chrono::seconds(change.previous_s));
  if (!follows_retention(m.ttl_from)) return;
  const duration retention = std::chrono::seconds(change.ttl_s);
  const bool is_delayed = m.hidden_until != no_instant && !m.claimed && !x.lined;
  if (change.spares_delays && is_delayed && is_long_delay(m.hidden_until - m.ttl_start(), retention))
    m.ttl_restarted = m.hidden_until;
  m.expires = expiry_under(m, retention);
}

void reschedule_ttl(work& w, queue_state& q, held& h, duration delay) {
  message& m = h.item();
  if (m.claimed || !follows_retention(m.ttl_from) || w.version() < version_ttl_after_delay) return;
  const instant start = m.ttl_start(), due = w.now() + delay;
  const duration ttl = m.expires == no_instant ? duration{0} : m.expires - start;
  // The time that it has waited already counts as part of the delay.
  const bool is_long = delay > short_delay_max && is_long_delay(due - start, ttl);
  if (!is_long && start <= w.now()) return;
  m.ttl_restarted = due;
  if (m.expires != no_instant) set_expiry(w, q, h, due + ttl);
}

void begin_retention(work& w, queue_state& q, const queue_rules& before, duration fallback) {
  if (!q.exists()) return;
  queue_record& r = q.record;
  // A running change has marked the messages that it reached. The others still have the ttl from before it.
  if (!r.retention.is_running()) r.retention.previous_s = whole_seconds(retention_of(before, fallback));
  r.retention.ttl_s = whole_seconds(retention_of(r.rules, fallback));
  r.retention.spares_delays = w.version() >= version_ttl_after_delay;
  r.retention.next = r.ttl_from = r.first;
  r.retention.end = {w.number()};
  r.ttl_due = r.ttl_last = no_instant;
  continue_retention(w, q, w.budget() - std::min(w.budget(), limits::entry_due_max));
}

bool continue_retention(work& w, queue_state& q, std::size_t floor) {
  retention_change& change = q.record.retention;
  while (change.is_running()) {
    q.changed = true;
    auto page = next_for_retention(w, q.record);
    for (held& h : page) {
      if (!w.ok() || w.budget() <= floor || !w.spend()) return false;
      change.next = {h.item().place.value + 1};
      store_retained(w, q, h);
    }
    if (!w.ok()) return false;
    if (page.size() < retention_page) change = {};
  }
  return true;
}

} // namespace burrow::queue
