#include "cluster/sim/checkers/ledger.hpp"

#include "cluster/sim/history.hpp"

namespace burrow::sim {

const ledger_message* ledger::find(const queue_ref& queue, place at) const {
  const auto q = queues_.find(queue);
  if (q == queues_.end()) return nullptr;
  const auto m = q->second.find(at);
  return m == q->second.end() ? nullptr : &m->second;
}

void ledger::take(const state_hashes::told& t, const queue::insert& c, const queue::insert_reply& r) {
  if (r.replayed) return; // what became of its messages meanwhile is known
  auto& q = queues_[t.command.queue];
  for (std::size_t i = 0; i < r.items.size(); ++i) {
    const auto& done = r.items[i];
    if (done.status != queue::insert_status::created && done.status != queue::insert_status::replaced) continue;
    const auto& item = c.items[i];
    // A message that is replaced into another group gets a new place.
    if (done.status == queue::insert_status::replaced && !q.contains(done.place))
      std::erase_if(q, [&](const auto& m) { return m.second.name == item.name; });
    q[done.place] = {item.name, item.attributes.group, item.body_size, item.body_hash, done.expires, {}, {}};
    q[done.place].has_own_ttl = item.ttl.has_value();
  }
}

void ledger::take(const state_hashes::told& t, const queue::take& c, const queue::take_reply& r) {
  auto& q = queues_[t.command.queue];
  for (const auto& m : r.items) {
    if (c.action == queue::take_action::remove) {
      q.erase(m.place);
      continue;
    }
    auto& ours = q[m.place];
    ours.claim = m.claim;
    ours.until = m.hidden_until;
    ours.expires = m.expires;
    if (c.ttl) ours.give_own_ttl();
  }
}

void ledger::take_targets(const state_hashes::told& t, const queue::targets_reply& r, bool removes) {
  auto& q = queues_[t.command.queue];
  const auto* const change = std::get_if<queue::change>(&t.command.what);
  for (const auto& done : r.items) {
    if (done.problem != errc::ok || !done.item) continue;
    if (removes) {
      q.erase(done.item->place);
      continue;
    }
    auto& ours = q[done.item->place];
    ours.claim = done.item->claim;
    ours.until = done.item->hidden_until;
    ours.expires = done.item->expires;
    if (change != nullptr && change->ttl) ours.give_own_ttl();
  }
}

void ledger::note_raised_ttl(const state_hashes::told& t) {
  for (auto& [at, message] : queues_[t.command.queue]) {
    if (!message.has_own_ttl && message.expires > t.at) message.may_be_extended = true;
  }
}

void ledger::take(const state_hashes::told& t) {
  if (has_own_checker(t.command.queue.tenant)) return;
  const auto& what = t.command.what;
  if (const auto* const r = std::get_if<queue::insert_reply>(&t.reply)) take(t, std::get<queue::insert>(what), *r);
  if (const auto* const r = std::get_if<queue::take_reply>(&t.reply)) take(t, std::get<queue::take>(what), *r);
  if (const auto* const r = std::get_if<queue::targets_reply>(&t.reply)) {
    take_targets(t, *r, std::holds_alternative<queue::remove>(what));
  }
  if (std::holds_alternative<queue::purge>(what)) queues_.erase(t.command.queue);
  if (const auto* const r = std::get_if<queue::settings_reply>(&t.reply)) {
    fifo_.erase(t.command.queue);
    if (r->value.rules.grouping() == queue::group_mode::fifo) fifo_.insert(t.command.queue);
    if (r->extends_ttls) note_raised_ttl(t);
  }
}

} // namespace burrow::sim
