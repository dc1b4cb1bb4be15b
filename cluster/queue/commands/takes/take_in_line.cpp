// Takes of a queue whose messages have groups (groups.hpp). All begin at the front of the line. What a take does may
// put others in line before those that it has read of: the next message of a group whose first one has expired.
#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/takes/taking.hpp"
#include "cluster/queue/indexes/groups.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace burrow::queue {
namespace {

constexpr std::uint64_t line_end = place_end.value;
/// A group's followers cost budget even while a fresh message is at the front of the line.
constexpr std::uint16_t version_followers_cost = 5;

/// The front of a line: ready keys and fresh messages, in the order of their numbers.
class line_front {
 public:
  struct standing {
    std::uint64_t number = 0;
    std::string group;         ///< whose turn it is; empty: the message at that place
    std::optional<held> fresh; ///< it, if it was read
  };

  line_front(work& w, queue_state& q, std::size_t page)
      : w_(w)
      , q_(q)
      , page_size_(std::clamp<std::size_t>(page, 1, 256))
      , from_(std::exchange(q.line_begins, line_end)) {
    q.line_from = line_end;
    if (!has_fresh()) end_fresh();
  }

  /// Null: nobody is left, the work bound is reached (stopped()), or something is not here (w.ok()).
  standing* peek() {
    look_back();
    while (!front_ && !stopped_ && w_.ok() && (at_ < page_.items.size() || load())) examine();
    return front_ && w_.ok() ? &*front_ : nullptr;
  }
  /// It has been taken, or stands elsewhere now.
  void pop() {
    from_ = front_->number + 1;
    if (front_->fresh) q_.record.head = {from_};
    front_.reset();
  }
  /// The next take of this entry begins where this one ends, or before that at whoever has got in line meanwhile.
  void leave() { q_.line_begins = std::min({q_.line_begins, from_, w_.next_place().value}); }
  [[nodiscard]] bool stopped() const { return stopped_; }

 private:
  [[nodiscard]] bool has_fresh() const { return q_.record.visible > q_.record.ready + q_.record.groups.behind; }
  /// Nothing fresh is left that a take could have: hidden ones have a ready key when they are visible again, and what
  /// comes in from now on is fresh anew.
  void end_fresh() {
    q_.record.head = w_.next_place();
    q_.record.tail = place_end;
    q_.passed = true;
  }

  void look_back() {
    const auto since = std::exchange(q_.line_from, line_end);
    if (since == line_end) return;
    at_end_ = page_.complete = false;
    const std::uint64_t last = page_.items.empty() ? from_ : key::last_number(page_.items.back().first);
    if (since > last) return; // it is yet to be read
    from_ = std::min(since, front_ ? front_->number : from_);
    page_ = {};
    at_ = 0;
    front_.reset();
  }

  /// The next page of the line; false at its end.
  bool load() {
    queue_record& r = q_.record;
    if (page_.complete) from_ = std::max(from_, page_to_);
    while (!at_end_ && w_.ok()) {
      in_fresh_ = from_ >= r.head.value && from_ < r.tail.value;
      page_to_ = in_fresh_ ? r.tail.value : from_ < r.head.value ? r.head.value : line_end;
      page_ = {};
      if (in_fresh_ && has_fresh())
        page_ = scan(key::message(r.number, {from_}), key::message(r.number, {page_to_}));
      else if (!in_fresh_)
        page_ = scan(key::ready(r.number, 0, {from_}), key::ready(r.number, 0, {page_to_}));
      at_ = 0;
      if (!page_.items.empty()) return true;
      if (in_fresh_) end_fresh();
      from_ = page_to_;
      at_end_ = page_to_ == line_end;
    }
    return false;
  }
  draft::page scan(const std::string& from, const std::string& to) {
    return w_.state().scan({.from = from, .to = to, .order = direction::ascending, .items_max = page_size_});
  }

  void examine() {
    auto& [key, value] = page_.items[at_++];
    const std::uint64_t number = key::last_number(key);
    if (!in_fresh_) {
      front_.emplace(standing{number, value, std::nullopt});
      return;
    }
    stopped_ = !w_.spend();
    if (stopped_) return;
    held h = *hold(q_.record, {number}, std::move(value));
    const bool gone = h.item().is_gone(w_.now());
    if (!gone && h.item().hidden_until == no_instant) {
      front_.emplace(standing{number, {}, std::move(h)});
      return;
    }
    if (gone) expire(w_, q_, h);
    from_ = number + 1;
    q_.record.head = {from_};
    q_.passed = true;
  }

  work& w_;
  queue_state& q_;
  const std::size_t page_size_;
  std::uint64_t from_;        ///< what lies below has been looked at
  std::uint64_t page_to_ = 0; ///< the page is of the line up to here, if it is complete
  draft::page page_;          ///< ready keys, or fresh messages
  std::size_t at_ = 0;
  bool in_fresh_ = false, at_end_ = false, stopped_ = false;
  std::optional<standing> front_;
};

/// Messages of a group that a take may have after the one that it has just taken.
struct group_run {
  std::string group;
  std::size_t left = 0; ///< so many may be looked at beyond `ahead`
  std::vector<place> ahead;
  std::size_t at = 0;
};

class line_taker {
 public:
  explicit line_taker(taking& t)
      : t_(t)
      , limit_(std::clamp<std::size_t>(t.what.limit, 1, limits::entry_messages_max))
      , front_(t.w, t.q, limit_ + 1) {}

  void begin() {
    t_.out.items.reserve(std::min<std::size_t>(limit_, t_.q.record.visible));
    while (t_.out.count < limit_ && t_.has_room(nullptr) && t_.w.ok()) {
      auto* const first = front_.peek();
      if (!t_.w.ok() || front_.stopped()) break;
      // The lower place goes first, so the answer is in the order of sending, unless it goes group by group.
      const bool goes_on =
          !runs_.empty() && (first == nullptr || is_by_group() || runs_.begin()->first.value < first->number);
      if (!goes_on && first == nullptr) break;
      const bool is_paid = first != nullptr && first->fresh && (!goes_on || t_.w.version() < version_followers_cost);
      if (!is_paid && !t_.w.spend()) {
        t_.out.more = true;
        return;
      }
      const bool fits = goes_on ? take_of_run() : is_fair_turn(*first) ? take_by_turn(*first) : take_alone(*first);
      if (!fits) return;
    }
    if (!t_.w.ok()) return;
    t_.out.more = front_.stopped() || (t_.out.count == limit_ && t_.q.record.takeable() > 0);
  }
  void leave() { front_.leave(); }

 private:
  [[nodiscard]] bool is_by_group() const { return t_.what.batching == group_batching::by_group; }
  [[nodiscard]] bool is_fair_turn(const line_front::standing& first) const {
    return !first.group.empty() && t_.q.record.rules.grouping() != group_mode::fifo;
  }

  /// False: the take ends before this message.
  bool hand_out(held& h) {
    const place at = h.item().place;
    if (at >= t_.what.below.value_or(place_end)) return false;
    if (!t_.fits(h.item()) || t_.awaits_move) {
      t_.out.more = true;
      return false;
    }
    t_.act(h);
    t_.out.last = at;
    return true;
  }

  bool take_alone(line_front::standing& first) {
    const place at = first.group.empty() ? place{first.number} : next_of_group(t_.w, t_.q, first.group);
    if (!t_.w.ok()) return true;
    auto h = first.fresh ? std::move(first.fresh) : read(t_.w, t_.q, at);
    if (!t_.w.ok()) return true;
    BURROW_ASSERT(h);
    if (t_.discard(*h)) {
      front_.pop();
      return true;
    }
    const bool in_order = t_.claims && mode_of(t_.q.record, h->item()) == group_mode::fifo;
    group_run next;
    if (in_order) next.group = h->item().attributes.group;
    if (!hand_out(*h)) return false;
    front_.pop();
    if (!in_order) return true;
    set_takes_turns(t_.w, t_.q, next.group, is_by_group());
    if (t_.what.batching == group_batching::one_per_group) return true;
    const std::uint64_t most = t_.q.record.rules.max_group_claimed.value_or(0);
    next.left = limit_ - t_.out.count;
    if (most > 0) next.left = std::min<std::size_t>(next.left, most - 1);
    go_on(std::move(next), at);
    return true;
  }

  bool take_of_run() {
    const place at = runs_.begin()->first;
    group_run r = std::move(runs_.extract(runs_.begin()).mapped());
    auto h = read(t_.w, t_.q, at);
    if (!t_.w.ok()) return true;
    BURROW_ASSERT(h);
    const bool gone = h->item().is_gone(t_.w.now());
    if (t_.discard(*h))
      r.left += gone ? 0 : 1; // the next message takes the place of a dead letter
    else if (h->item().hidden_until != no_instant)
      return true; // it holds back what follows
    else if (!hand_out(*h))
      return false;
    ++r.at;
    go_on(std::move(r), at);
    return true;
  }
  /// With whoever follows that place.
  void go_on(group_run r, place after) {
    if (t_.out.count == limit_ || t_.must_wait(r.group)) return;
    if (r.at == r.ahead.size() && r.left > 0) {
      r.ahead = followers_of(t_.w, t_.q, r.group, after, r.left);
      r.at = 0;
      r.left = t_.w.version() < version_groups_ahead ? 0 : r.left - r.ahead.size();
    }
    if (r.at < r.ahead.size()) runs_.emplace(r.ahead[r.at], std::move(r));
  }

  bool take_by_turn(const line_front::standing& first) {
    const std::string group = first.group;
    const auto at = take_turn(t_.w, t_.q, group);
    if (!t_.w.ok()) return true;
    if (!at) {
      front_.pop();
      return true;
    }
    auto h = read(t_.w, t_.q, *at);
    if (!t_.w.ok()) return true;
    BURROW_ASSERT(h);
    if (t_.discard(*h)) {
      t_.q.line_from = std::min(t_.q.line_from, first.number); // the group may still stand there
      return true;
    }
    if (*at >= t_.what.below.value_or(place_end) || !t_.fits(h->item())) return hand_out(*h);
    const auto shown = t_.q.shown;
    end_turn(t_.w, t_.q, group);
    front_.pop();
    const bool fits = hand_out(*h);
    t_.q.shown = shown; // the group was in line before
    return fits;
  }

  taking& t_;
  const std::size_t limit_;
  line_front front_;
  std::map<place, group_run> runs_; ///< by the next place
};

} // namespace

void take_in_line(taking& t) {
  if (t.q.record.sorts_first()) return;
  line_taker taker(t);
  taker.begin();
  taker.leave();
}

} // namespace burrow::queue
