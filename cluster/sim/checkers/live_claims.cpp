#include "cluster/sim/checkers/live_claims.hpp"

#include "cluster/sim/history.hpp"

#include <set>

namespace burrow::sim {
namespace {

std::string name_of(const state_hashes::told& t, place at) {
  return "index " + std::to_string(t.index.value) + ": message " + std::to_string(at.value) + " of " +
         t.command.queue.queue;
}

void check_take(const state_hashes::told& t, const queue::take& c, const queue::take_reply& r, const ledger& book,
                findings& found) {
  for (const auto& m : r.items) {
    const auto* const ours = book.find(t.command.queue, m.place);
    if (ours == nullptr && t.command.queue.tenant == lossy_tenant) continue; // a dead letter
    if (ours == nullptr) return found.add("claims", name_of(t, m.place) + " is taken after it was removed");
    // There a change of retention, or the return of a dead letter, extends the ttl without any reply saying so.
    const bool is_lossy = t.command.queue.tenant == lossy_tenant;
    const instant expires = is_lossy || ours->may_be_extended ? m.expires : ours->expires;
    if (expires != no_instant && expires <= t.at) {
      return found.add("claims", name_of(t, m.place) + " is taken after it expired");
    }
    if (!c.match_hidden && ours->until > t.at) found.add("claims", name_of(t, m.place) + " is in two live claims");
  }
}

/// Whoever gets a message of a group has got all older ones, or gets them by the same claim: else the order is broken,
/// or two work on the group at one time.
void check_order(const state_hashes::told& t, const queue::take_reply& r, const ledger& book, findings& found) {
  const auto queue = book.queues().find(t.command.queue);
  if (queue == book.queues().end()) return;
  std::set<place> taken;
  for (const auto& m : r.items) {
    for (const auto& [at, older] : queue->second) {
      if (at >= m.place) break;
      const bool gone = older.expires != no_instant && older.expires <= t.at;
      if (older.group != m.attributes.group || older.group.empty() || gone || taken.contains(at)) continue;
      return found.add("order", name_of(t, m.place) + " is taken before message " + std::to_string(at.value) +
                                    " of its group " + older.group);
    }
    taken.insert(m.place);
  }
}

void check_targets(const state_hashes::told& t, const std::vector<queue::target>& targets,
                   const queue::targets_reply& r, const ledger& book, findings& found) {
  for (std::size_t i = 0; i < r.items.size() && i < targets.size(); ++i) {
    const auto& guard = targets[i].guard;
    if (r.items[i].problem != errc::ok || !r.items[i].item || !guard.receipt) continue;
    const auto at = r.items[i].item->place;
    const auto* const ours = book.find(t.command.queue, at);
    if (ours == nullptr) return found.add("claims", name_of(t, at) + " is changed after it was removed");
    if (ours->claim != *guard.receipt) found.add("claims", name_of(t, at) + " obeys a stale receipt");
  }
}

void check_renewal(const state_hashes::told& t, claim_id claim, const ledger& book, findings& found) {
  for (const auto& done : std::get<queue::targets_reply>(t.reply).items) {
    if (!done.item) continue;
    const auto* const ours = book.find(t.command.queue, done.item->place);
    if (ours == nullptr || ours->claim != claim || ours->until <= t.at)
      found.add("claims", name_of(t, done.item->place) + " is renewed by a claim that does not hold it");
  }
}

} // namespace

void live_claims::logged(const state_hashes::told& t, const ledger& book, findings& found) {
  if (has_own_checker(t.command.queue.tenant)) return;
  const auto& what = t.command.what;
  if (const auto* const c = std::get_if<queue::take>(&what)) {
    const auto& reply = std::get<queue::take_reply>(t.reply);
    check_take(t, *c, reply, book, found);
    const bool in_order = c->action != queue::take_action::change && !c->match_hidden && !reply.lifo;
    if (in_order && book.is_fifo(t.command.queue) && t.command.queue.tenant != lossy_tenant)
      check_order(t, reply, book, found);
  } else if (const auto* const change = std::get_if<queue::change>(&what)) {
    check_targets(t, change->targets, std::get<queue::targets_reply>(t.reply), book, found);
  } else if (const auto* const renew = std::get_if<queue::renew>(&what)) {
    check_renewal(t, renew->claim, book, found);
  } else if (const auto* const remove = std::get_if<queue::remove>(&what)) {
    check_targets(t, remove->targets, std::get<queue::targets_reply>(t.reply), book, found);
  }
}

} // namespace burrow::sim
