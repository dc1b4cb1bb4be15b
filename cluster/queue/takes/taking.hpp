// One take under way: what it does with each message that it finds, and what bounds it. In which order it finds them is
// take.cpp's affair, and take_in_line.cpp's where messages have groups. Private to both.
#pragma once

#include "cluster/queue/takes/claims.hpp"
#include "cluster/queue/commands.hpp"
#include "cluster/queue/quota.hpp"
#include "cluster/queue/takes/walk.hpp"

namespace burrow::queue {

struct taking {
  work& w;
  queue_state& q;
  const take& what;
  take_reply& out;
  bool claims = false; ///< hides what it matches, with receipts
  claim_id claim{};
  std::uint64_t bytes = 0;

  bool has_room(const message* m) const {
    // A claim that takes over a claimed message needs no more room than that one had.
    return !claims || (m != nullptr && m->claimed) || claims_left(q.record, what.fallback) > 0;
  }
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
  void act(held& h) {
    if (what.action == take_action::remove) {
      drop(w, q, h, going::deleted);
    } else if (claims) {
      if (claim.value == 0) claim = {w.number()};
      if (what.ttl) {
        const duration ttl = bounded_ttl(what.ttl, {});
        set_expiry(w, q, h, ttl.count() == 0 ? no_instant : w.now() + ttl);
      }
      grant(w, q, h, claim, bounded_hide(what.hide, {}));
      save(w, q, h);
    } else if (const auto move = change_attributes(w, q, h, what.ttl, what.hide)) {
      out.moves.push_back(*move);
    }
    bytes += h.item().body.size;
    ++out.count;
    out.items.push_back(as_seen(q.record, std::move(h.item()), w.now()));
  }
};

/// Takes from the front of a line in which groups stand.
void take_in_line(taking& t);

} // namespace burrow::queue
