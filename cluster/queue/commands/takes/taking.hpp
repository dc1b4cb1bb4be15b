// One take under way: what it does with each message that it finds, and what bounds it. In which order it finds them is
// take.cpp's affair, and take_in_line.cpp's where messages have groups. Private to both.
#pragma once

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/takes/named_claims.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/group_limits.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/records/rate_limit.hpp"

namespace burrow::queue {

struct taking {
  work& w;
  queue_state& q;
  const take& what;
  take_reply& out;
  bool claims = false; ///< hides what it matches, with receipts
  bool named = false;  ///< and the claim gets a record
  claim_id claim{};
  std::uint64_t bytes = 0;
  bool awaits_move = false; ///< the first message of a fifo group has left for another shard, and may come back
  std::uint64_t allowed = no_rate_limit; ///< by the queue's rate
  bool obeys_group_limits = false;       ///< the queue has some, and they apply to this kind of take

  bool has_room(const message* m) const {
    if (out.count >= allowed) return false;
    // A claim that takes over a claimed message needs no more room than that one had.
    return !claims || (m != nullptr && m->claimed) || claims_left(q.record, what.fallback) > 0;
  }
  bool must_wait(const std::string& group) const { return obeys_group_limits && is_group_waiting(w, q, group); }
  bool fits(const message& m) const {
    return what.bytes_max == 0 || out.items.empty() || bytes + m.body.size <= what.bytes_max;
  }
  /// Whether it takes from a line in which groups may stand. Such a take begins at the front, whatever its cursor says.
  /// What changes messages that stay where they are, or takes hidden ones too, goes by their places.
  bool is_from_line() const {
    const bool takes = claims || what.action == take_action::remove;
    return q.record.has_groups() && takes && !what.match_hidden && !out.lifo;
  }
  /// A call that removes all that there was when it began goes on by place, or what comes in would keep it busy.
  bool is_rest() const { return what.action == take_action::remove && what.below.has_value(); }
  /// Removes a message that has expired, or that this claim has to dead-letter. False: it is still in the queue.
  bool discard(held& h) {
    if (claims && is_overrunning(h.item(), w.now())) set_outlives_ttl(w, q, h, false); // no other worker may get it
    if (h.item().is_gone(w.now())) {
      expire(w, q, h);
      return true;
    }
    if (!claims || h.item().hidden_until != no_instant || !is_spent(w, q, h)) return !w.ok();
    const bool in_order = mode_of(q.record, h.item()) == group_mode::fifo;
    const auto move = send_off(w, q, h, dead_letter_cause::max_claims);
    q.diverted = true;
    if (!move || move->number.number == 0) return true;
    out.moves.push_back(*move);
    awaits_move = awaits_move || in_order;
    return true;
  }
  void act(held& h) {
    if (what.action == take_action::remove) {
      const bool is_done = !what.match_hidden && !what.returns_nothing;
      if (!what.match_hidden) note_finished(q);
      remove_message(w, q, h, is_done ? removal_reason::done : removal_reason::deleted);
    } else if (claims) {
      if (claim.value == 0) claim = {w.number()};
      if (what.ttl) set_own_ttl(w, q, h, *what.ttl);
      const duration hide = bounded_hide(what.hide, {});
      if (const auto ttl = named ? ttl_with_grace(w, q.record, h.item(), hide, what.grace) : ttl_choice{})
        set_own_ttl(w, q, h, *ttl);
      grant(w, q, h, claim, hide, what.worker);
      h.item().notes.lacks_receipt = what.omits_receipts && w.version() >= version_0_10;
      set_outlives_ttl(w, q, h, what.outlives_ttl);
      save(w, q, h);
    } else if (const auto move = change_attributes(w, q, h, what.ttl, what.hide)) {
      out.moves.push_back(*move);
    }
    if (obeys_group_limits) spend_group_rate(w, q, h.item().attributes.group);
    bytes += h.item().body.size;
    ++out.count;
    update_as_seen(q.record, out.items.emplace_back(std::move(h.item())), w.now());
  }
};

/// Takes from the front of a line in which groups stand.
void take_in_line(taking& t);

} // namespace burrow::queue
