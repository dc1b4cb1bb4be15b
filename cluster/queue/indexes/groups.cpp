#include "cluster/queue/indexes/groups.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/loaded_message.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

bool is_shown(const message& item) { return item.hidden_until == no_instant; }

/// One group during a change. Its record names the next message and the first few followers; later followers have keys.
/// `behind` counts the queue's visible messages that have no key in the line because of their group.
class opened_group {
 public:
  opened_group(work& txn, queue_state& queue, group_mode mode, const std::string& name)
      : record(txn.groups().open(key::message_group(queue.record.number, mode, name)))
      , txn_(txn)
      , queue_(queue)
      , behind_(queue.record.groups.behind)
      , mode_(mode)
      , name_(name) {}

  group_record& record;

  // ---- fifo: the group lists all its messages ----

  void add_in_order(const message& item) {
    if (record.next != place{} && item.place > record.next) {
      add_follower(item.place);
      behind_ += is_shown(item) ? 1 : 0;
      return;
    }
    if (record.next != place{}) { // an older message returns after it waited to move
      const auto overtaken = read(txn_, queue_, record.next);
      if (!txn_.ok()) return;
      BURROW_ASSERT(overtaken);
      add_follower(record.next);
      if (is_shown(overtaken->item())) {
        erase_next_key();
        ++behind_;
      }
    }
    record.next = item.place;
    if (is_shown(item)) put_next_key();
  }

  void remove_in_order(const message& item) {
    if (item.place != record.next) {
      remove_follower(item.place);
      behind_ -= is_shown(item) ? 1 : 0;
      return;
    }
    if (is_shown(item)) erase_next_key();
    if (!advance(item.place)) return;
    const auto next = read(txn_, queue_, record.next);
    if (!next || !is_shown(next->item())) return;
    put_next_key();
    --behind_;
  }

  void update_in_order(const message& item, bool was_visible) {
    if (is_shown(item) == was_visible) return;
    if (item.place != record.next)
      behind_ = was_visible ? behind_ - 1 : behind_ + 1;
    else if (was_visible)
      erase_next_key();
    else
      put_next_key();
  }

  /// Up to `count` followers after this place, and at least one if there is any.
  [[nodiscard]] std::vector<place> followers(place after, std::size_t count) {
    const place* const from = std::upper_bound(record.ahead.begin(), record.ahead.end(), after);
    std::vector<place> places(from, from + std::min(static_cast<std::size_t>(record.ahead.end() - from), count));
    if (!places.empty() || !record.followers) return places;
    for (const auto& [key, none] : scan_followers(after, count).items) places.push_back({key::last_number(key)});
    return places;
  }

  // ---- fair: the group lists its visible messages, and counts the claimed ones ----

  void add_visible(place at) {
    ++behind_;
    if (record.next != place{}) add_follower(std::max(at, record.next));
    if (record.next == place{} || at < record.next) record.next = at;
  }

  void remove_visible(place at) {
    if (at != record.next)
      remove_follower(at);
    else if (!advance(at))
      leave_line();
    --behind_;
  }

  [[nodiscard]] bool is_at_limit() const {
    const auto limit = queue_.record.rules.max_group_claimed.value_or(0);
    return limit > 0 && record.claimed >= limit;
  }

  void join_line() {
    if (record.next == place{} || record.turn != 0 || is_at_limit() || record.limits.is_waiting()) return;
    record.turn = txn_.number();
    put_ready_key(record.turn, name_);
    --behind_;
  }

  /// The group does not keep its turn, because that number could fall into a later fresh part.
  void leave_line() {
    if (record.turn == 0) return;
    erase_ready_key(record.turn, name_);
    record.turn = 0;
    ++behind_;
  }

  // ---- both modes ----

  void update_waiting() {
    const bool waits = record.limits.is_waiting();
    if (mode_ == group_mode::fair) return waits ? leave_line() : join_line();
    const auto oldest = record.next == place{} ? std::nullopt : read(txn_, queue_, record.next);
    if (!oldest || !is_shown(oldest->item())) return;
    behind_ = waits ? behind_ + 1 : behind_ - 1;
    return waits ? erase_fifo_key() : put_fifo_key();
  }

 private:
  [[nodiscard]] std::string follower_key(place at) const {
    return key::follower(queue_.record.number, mode_, name_, at);
  }

  [[nodiscard]] draft::page scan_followers(place after, std::size_t count) {
    return txn_.state().scan({.from = follower_key({after.value + 1}),
                              .to = follower_key(place_end),
                              .order = direction::ascending,
                              .items_max = count});
  }

  void add_follower(place at) {
    auto& ahead = record.ahead;
    const bool is_last = ahead.empty() || at > ahead.back();
    const bool is_full = record.followers || ahead.size() == few_places::most;
    place with_key = at;
    if (txn_.version() >= version_groups_ahead && !(is_last && is_full)) {
      if (ahead.size() < few_places::most) return ahead.add(at);
      with_key = ahead.back();
      ahead.pop_back();
      ahead.add(at);
    }
    record.followers = true;
    txn_.state().put(follower_key(with_key), {}, std::nullopt);
  }

  void remove_follower(place at) {
    if (!record.ahead.remove(at)) return txn_.state().erase(follower_key(at), {});
    refill(at); // now, or a later scan would have to pass all keys that are deleted meanwhile
  }

  /// Makes the first follower the next message. False if there is none.
  bool advance(place after) {
    refill(after);
    record.next = record.ahead.empty() ? place{} : record.ahead.front();
    return record.ahead.remove(record.next);
  }

  /// Moves followers from their keys into the record, if that names none.
  void refill(place after) {
    if (!record.ahead.empty() || !record.followers) return;
    const std::size_t count = txn_.version() >= version_groups_ahead ? few_places::most : 1;
    const auto page = scan_followers(after, count);
    for (const auto& [key, none] : page.items) {
      record.ahead.push_back({key::last_number(key)});
      txn_.state().erase(key, {});
    }
    record.followers = page.items.size() == count;
  }

  /// Puts a `fifo` group in line. While the group waits, its next message counts as behind instead.
  void put_next_key() {
    if (!record.limits.is_waiting()) return put_fifo_key();
    ++behind_;
  }

  void erase_next_key() {
    if (!record.limits.is_waiting()) return erase_fifo_key();
    --behind_;
  }

  void put_fifo_key() {
    if (record.passes == 0) return put_ready_key(record.next.value);
    record.turn = txn_.number();
    put_ready_key(record.turn, name_);
  }

  void erase_fifo_key() {
    if (record.turn == 0) return erase_ready_key(record.next.value);
    erase_ready_key(record.turn, name_);
    record.turn = 0;
  }

  /// `at` is the place of a message, or a turn if `name` is given.
  void put_ready_key(std::uint64_t at, std::string_view name = {}) {
    queue_record& queue = queue_.record;
    txn_.state().put(key::ready(queue.number, 0, {at}), std::string(name), std::nullopt);
    ++queue.ready;
    ++queue_.shown;
    if (at >= queue.head.value && at < queue.tail.value) queue.tail = {at};
    queue_.line_from = std::min(queue_.line_from, at);
    queue_.line_begins = std::min(queue_.line_begins, at);
  }

  void erase_ready_key(std::uint64_t at, std::string_view name = {}) {
    txn_.state().erase(key::ready(queue_.record.number, 0, {at}), name);
    --queue_.record.ready;
  }

  work& txn_;
  queue_state& queue_;
  std::uint64_t& behind_;
  group_mode mode_;
  const std::string& name_;
};

} // namespace

group_mode mode_of_group(const queue_record& record, const message& item) {
  const bool is_reindexed = record.groups.was == 0 || item.place < record.groups.sorted;
  const auto mode = is_reindexed ? record.rules.grouping() : static_cast<group_mode>(record.groups.was - 1);
  return is_name(item.attributes.group) ? mode : group_mode::none;
}

void add_to_group(work& txn, queue_state& queue, const message& item) {
  queue_record& record = queue.record;
  // The fresh part has no messages of groups, not even hidden ones.
  if (item.place >= record.head && item.place < record.tail) record.tail = item.place;
  const group_mode mode = mode_of(record, item);
  if (mode == group_mode::fair && !is_shown(item) && !item.claimed) return;
  opened_group group(txn, queue, mode, item.attributes.group);
  if (mode == group_mode::fifo) return group.add_in_order(item);
  if (is_shown(item))
    group.add_visible(item.place);
  else
    ++group.record.claimed;
  group.join_line();
}

void remove_from_group(work& txn, queue_state& queue, const message& item) {
  const group_mode mode = mode_of(queue.record, item);
  if (mode == group_mode::fair && !is_shown(item) && !item.claimed) return;
  opened_group group(txn, queue, mode, item.attributes.group);
  if (!txn.ok()) return;
  if (mode == group_mode::fifo) return group.remove_in_order(item);
  if (is_shown(item))
    group.remove_visible(item.place);
  else
    --group.record.claimed;
  group.join_line();
}

void update_in_group(work& txn, queue_state& queue, const message& item, bool was_visible, bool was_claimed) {
  if (is_shown(item) == was_visible && item.claimed == was_claimed) return;
  const group_mode mode = mode_of(queue.record, item);
  opened_group group(txn, queue, mode, item.attributes.group);
  if (!txn.ok()) return;
  if (mode == group_mode::fifo) return group.update_in_order(item, was_visible);
  if (was_visible && !is_shown(item)) group.remove_visible(item.place);
  if (!was_visible && is_shown(item)) group.add_visible(item.place);
  group.record.claimed += std::uint64_t{item.claimed} - std::uint64_t{was_claimed};
  if (group.is_at_limit()) group.leave_line();
  group.join_line();
}

void offer_turn(work& txn, queue_state& queue, const std::string& name) {
  opened_group(txn, queue, group_mode::fair, name).join_line();
}

void update_waiting_group(work& txn, queue_state& queue, group_mode mode, const std::string& name) {
  opened_group(txn, queue, mode, name).update_waiting();
}

bool is_next_of_group(work& txn, queue_state& queue, const message& item) {
  if (mode_of(queue.record, item) != group_mode::fifo) return true;
  return next_of_group(txn, queue, item.attributes.group) == item.place;
}

place next_of_group(work& txn, queue_state& queue, const std::string& name) {
  return opened_group(txn, queue, group_mode::fifo, name).record.next;
}

void set_takes_turns(work& txn, queue_state& queue, const std::string& name, bool takes_turns) {
  opened_group(txn, queue, group_mode::fifo, name).record.passes = takes_turns ? 1 : 0;
}

bool may_be_taken(work& txn, queue_state& queue, const message& item) {
  if (queue.record.sorts_first()) return false;
  if (mode_of(queue.record, item) != group_mode::fair) return is_next_of_group(txn, queue, item);
  return !opened_group(txn, queue, group_mode::fair, item.attributes.group).is_at_limit();
}

std::optional<place> take_turn(work& txn, queue_state& queue, const std::string& name) {
  opened_group group(txn, queue, group_mode::fair, name);
  if (!txn.ok()) return std::nullopt;
  BURROW_ASSERT(group.record.turn != 0);
  // A group skips one turn for each tenth of the claimed messages that it has, so all together skip at most ten.
  constexpr std::uint64_t tenths = 10;
  const std::uint64_t skips = tenths * group.record.claimed / std::max(tenths, queue.record.claimed);
  const bool at_limit = group.is_at_limit(); // possible after the limit was lowered
  if (!at_limit && (group.record.passes >= skips || queue.record.takeable() <= 1)) return group.record.next;
  const auto shown = queue.shown; // changing turns wakes no waiter
  group.leave_line();
  if (!at_limit) {
    ++group.record.passes;
    group.join_line();
  }
  queue.shown = shown;
  return std::nullopt;
}

void end_turn(work& txn, queue_state& queue, const std::string& name) {
  opened_group group(txn, queue, group_mode::fair, name);
  if (!txn.ok()) return;
  group.leave_line();
  group.record.passes = 0;
}

std::vector<place> followers_of(work& txn, queue_state& queue, const std::string& name, place after,
                                std::size_t count) {
  return opened_group(txn, queue, group_mode::fifo, name).followers(after, count);
}

} // namespace burrow::queue
