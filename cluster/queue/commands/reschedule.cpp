#include "cluster/queue/commands/reschedule.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/redate.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// 0 means never.
duration ttl_length(const message& item, const queue_rules& rules, instant now) {
  if (item.expires == no_instant) return duration{0};
  // A request can have set an expiry before the time at which the previous ttl was to start.
  const duration length = item.expires - (item.ttl_start() < item.expires ? item.ttl_start() : now);
  return rules.too_long(length) ? std::chrono::seconds(rules.max_ttl_s.value_or(0)) : bounded_ttl(length, {});
}

} // namespace

errc reschedule(work& txn, queue_state& queue, held& loaded, instant due, const ttl_choice& ttl, bool follows_date) {
  message& item = loaded.item();
  if (is_too_far_ahead(due, txn.now())) return errc::invalid_parameter;
  if (loaded.now.lined || (item.claimed && item.hidden_until > txn.now())) return errc::message_claimed;
  // The sweep has yet to decide what becomes of it after its expired claim.
  if (item.claimed) return errc::busy;
  const duration length = ttl ? bounded_ttl(ttl, {}) : ttl_length(item, queue.record.rules, txn.now());
  const instant start = std::max(due, txn.now());
  item.set_claim({});
  item.ttl_restarted = start;
  if (ttl) item.ttl_from = ttl_source::own;
  set_expiry(txn, queue, loaded, length.count() == 0 ? no_instant : start + length);
  set_hide(txn, queue, loaded, start > txn.now() ? start : no_instant, false);
  mark_postponed(txn, loaded);
  item.due_date = follows_date ? due_date_for(txn, start) : no_instant;
  ++item.revision;
  loaded.now.changed = true;
  save(txn, queue, loaded);
  return errc::ok;
}

errc run_now(work& txn, queue_state& queue, held& loaded, const ttl_choice& ttl) {
  message& item = loaded.item();
  if (loaded.now.lined || (item.claimed && item.hidden_until > txn.now())) return errc::message_claimed;
  if (item.claimed) return errc::busy; // as above
  item.notes.runs_now = true;
  const auto move = change_attributes(txn, queue, loaded, ttl, duration{0});
  BURROW_ASSERT(!move); // only the release of a claim sends a message away
  return errc::ok;
}

} // namespace burrow::queue
