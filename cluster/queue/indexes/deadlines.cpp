#include "cluster/queue/indexes/deadlines.hpp"

#include "cluster/queue/types/long_delays.hpp"

namespace burrow::queue {
namespace {

/// False: it is not in the list.
bool remove_place(std::string& places, place at) {
  for (byte_reader in(places); in.left() > 0;) {
    const std::size_t left = in.left();
    if (in.varint() != at.value) continue;
    places.erase(places.size() - left, left - in.left());
    return true;
  }
  return false;
}

} // namespace

void join_group(work& w, queue_state& q, instant deadline, std::uint64_t group, place at) {
  const std::string key = key::group(q.record.number, deadline, group);
  // A group is filled by the command that makes it, so the view cannot have it yet.
  if (std::string* places = w.state().own(key))
    byte_writer(*places).varint(at.value);
  else
    w.state().put(key, encode_place(at), std::nullopt);
  q.record.group_due = earlier(q.record.group_due, deadline);
}

void leave_group(work& w, const queue_state& q, instant deadline, std::uint64_t group, place at) {
  const std::string key = key::group(q.record.number, deadline, group);
  std::string* places = w.state().own(key); // messages that were claimed together are mostly acknowledged together
  if (places == nullptr) {
    const auto stored = w.state().get(key);
    std::string rest = stored.value_or("");
    if (!remove_place(rest, at)) return;
    return rest.empty() ? w.state().erase(key, *stored) : w.state().put(key, std::move(rest), *stored);
  }
  if (remove_place(*places, at) && places->empty()) w.state().erase(key, {});
}

void enter_expiry(work& w, queue_state& q, stored_message& x, bool at_end) {
  queue_record& r = q.record;
  message& m = x.item;
  x.ttl_group = 0;
  m.in_ttl_order = false;
  if (m.expires == no_instant) return;
  // In the ttl order, a ttl that starts much later would force a deadline of its own on every following message.
  const bool starts_late = m.ttl_restarted > w.now() + short_delay_max && w.version() >= version_ttl_after_delay;
  if (at_end && m.expires >= r.ttl_last && !starts_late) {
    m.in_ttl_order = true;
    r.ttl_last = m.expires;
    if (r.ttl_due == no_instant) r.ttl_due = m.expires;
    return;
  }
  x.ttl_group = w.group();
  join_group(w, q, m.expires, x.ttl_group, m.place);
}

void leave_expiry(work& w, queue_state& q, const held& h) {
  // In order: the queue's one deadline may now be too early, which is found out when it is due.
  if (h.now.ttl_group != 0) leave_group(w, q, h.indexed_expiry(), h.now.ttl_group, h.item().place);
}

void reindex_expiry(work& w, queue_state& q, held& h, bool at_end) {
  leave_expiry(w, q, h);
  h.old_expiry.reset();
  enter_expiry(w, q, h.now, at_end);
  q.changed = true;
}

void set_expiry(work& w, queue_state& q, held& h, instant expires) {
  if (h.item().expires == expires) return;
  h.old_expiry = h.indexed_expiry();
  h.item().expires = expires;
  reindex_expiry(w, q, h, false);
}

} // namespace burrow::queue
