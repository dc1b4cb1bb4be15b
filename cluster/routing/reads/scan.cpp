// A list, or a take that one partition cannot satisfy. It probes all partitions at once, and then reads those that have
// something one after the other until the page is full. If there is nothing, it may wait with a held probe on each.
#include "cluster/queue/types/layout.hpp"
#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/operation_rules.hpp"
#include "cluster/routing/reads/page.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partitioning {
namespace {

/// A held probe can report a message that the take then does not get, for example at max_claimed.
constexpr duration held_probe_spacing{200};
/// How often a take that has begun sends a part again because the settings changed.
constexpr unsigned scan_resends_max = 8;

class scan final : public job {
 public:
  scan(partition_cursor start, std::size_t passed)
      : start_(std::move(start))
      , passed_(passed) {}

  void start(queue_context& queue, request what) override {
    asked_ = std::move(what);
    page_ = page{whole()};
    home_ = queue.layout().shards.front();
    for (const shard_id shard : queue.layout().shards) {
      const auto known = std::ranges::find(start_.places, shard, &partition_place::shard);
      const place after = known == start_.places.end() ? place{} : known->after;
      lanes_.push_back({.shard = shard, .after = after, .reached = after, .is_passed = lanes_.size() < passed_});
    }
    if (const auto first = std::ranges::find(lanes_, start_.first, &lane::shard); first != lanes_.end())
      std::rotate(lanes_.begin(), first, lanes_.end());
    start_ = position(0);
    for (std::size_t i = 0; i < lanes_.size(); ++i) lanes_[i].part = queue.send(*this, lanes_[i].shard, probe(i), i);
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    lane& from = lanes_[sent.tag];
    if (stage_ == stage::done || from.part != sent.number) return;
    from.part = 0;
    if (is_moved(*outcome)) return on_moved(queue, sent.shard);
    if (stage_ != stage::reading) return on_probe(queue, from, *outcome);
    if (take() != nullptr) return on_taken(queue, from, *outcome);
    on_listed(queue, from, *outcome);
  }

  void withdraw(queue_context& queue, request_number) override {
    withdrawn_ = true;
    if (stage_ != stage::reading || take() == nullptr) finish(queue, false);
  }

  void drain(queue_context& queue) override {
    if (stage_ == stage::waiting) finish(queue, false);
  }

  void wake(queue_context& queue) override {
    if (stage_ == stage::waiting) wait_or_finish(queue);
  }

 private:
  enum class stage : std::uint8_t { probing, reading, waiting, done };
  /// One partition, in the order in which they are read.
  struct lane {
    shard_id shard;
    place after;            ///< where reads begin: a hidden message before `reached` may appear while the request waits
    place reached;          ///< the last place examined, for the cursor
    bool is_passed = false; ///< it comes before the marker
    bool is_unread = false; ///< its probe found something
    bool remembered = false; ///< it knows the idempotency key
    part_number part = 0;    ///< in flight
  };

  [[nodiscard]] const operation& whole() const { return *asked_.what; }
  [[nodiscard]] const queue::take* take() const { return std::get_if<queue::take>(&whole().what); }
  [[nodiscard]] bool is_abandoned() const { return withdrawn_ || has_client_left(whole()); }

  /// The cursor for the places reached so far, to go on with this lane.
  [[nodiscard]] partition_cursor position(std::size_t next) const {
    partition_cursor out{.places = {{home_, place{}}}, .first = lanes_[next % lanes_.size()].shard};
    for (const lane& one : lanes_) {
      if (one.shard == home_)
        out.places.front().after = one.reached;
      else if (one.reached != place{})
        out.places.push_back({one.shard, one.reached});
    }
    return out;
  }

  [[nodiscard]] queue::position position_in(const lane& one) const {
    queue::position out;
    if (one.after == place{}) return out;
    out = position_of(whole());
    out.after = one.after;
    out.marker.clear();
    return out;
  }

  /// A list of the first message that the request would get from the lane.
  [[nodiscard]] queue::list_messages first_match(const lane& one) const {
    queue::list_messages out;
    if (const auto* const taking = take()) {
      out.match_hidden = taking->match_hidden;
      out.taking = taking->action;
    } else {
      out = std::get<queue::list_messages>(whole().what);
    }
    out.limit = 1;
    out.from = position_in(one);
    return out;
  }

  /// A take is probed by a look, because a list does not show the messages that the take itself would release.
  [[nodiscard]] operation probe(std::size_t index) const {
    if (take() == nullptr) return read_part(first_match(lanes_[index]));
    // The rate does not hold back a change of attributes, and a look for hidden messages ignores it.
    const bool looks_further = take()->match_hidden || take()->action == queue::take_action::change;
    return read_part(queue::look{looks_further, take()->idempotency_key});
  }

  /// The places that a take with `only` names in this partition.
  [[nodiscard]] std::vector<place> places_in(shard_id shard) const {
    std::vector<place> out;
    for (std::size_t i = 0; i < take()->only.size(); ++i) {
      const shard_id named = i < whole().only_shards.size() ? whole().only_shards[i] : shard_id{};
      if ((named == shard_id{} ? home_ : named) == shard) out.push_back(take()->only[i]);
    }
    return out;
  }

  void on_probe(queue_context& queue, lane& from, const operation_result& outcome) {
    if (const auto* const seen = std::get_if<queue::look_answer>(&outcome.what)) {
      from.is_unread = seen->maybe && (take()->only.empty() || !places_in(from.shard).empty());
      from.remembered = seen->remembered;
      page_.note_queue_exists(seen->queue_exists);
    } else if (const auto* const listed = std::get_if<queue::messages_answer>(&outcome.what)) {
      if (listed->problem != errc::ok) return fail(queue, listed->problem);
      from.is_unread = !listed->items.empty() || listed->more;
      from.remembered = listed->remembered;
      page_.note_queue_exists(listed->queue_exists);
      if (!from.is_unread && listed->last != place{}) from.reached = listed->last; // none of these matched
    } else {
      return fail(queue, error_in(outcome));
    }
    if (stage_ == stage::probing) {
      from.is_unread = from.is_unread && !from.is_passed;
      if (std::ranges::any_of(lanes_, [](const lane& one) { return one.part != 0; })) return;
    }
    withdraw_probes(queue);
    begin_reading(queue);
  }

  void begin_reading(queue_context& queue) {
    if (std::ranges::any_of(lanes_, &lane::remembered)) {
      if (take() == nullptr) return report_remembered(queue);
      // A retry gets what the first request claimed, and nothing else.
      for (lane& one : lanes_) one.is_unread = one.remembered;
    }
    stage_ = stage::reading;
    next_ = 0;
    read_next(queue);
  }

  void read_next(queue_context& queue) {
    while (next_ < lanes_.size() && !lanes_[next_].is_unread) ++next_;
    if (next_ == lanes_.size()) return page_.is_empty() ? wait_or_finish(queue) : finish(queue, false);
    // A named claim is renewed and released on one shard.
    const bool is_complete = page_.is_full() || (take() != nullptr && take()->named && !page_.is_empty());
    if (is_complete || is_abandoned()) return finish(queue, true);
    lane& one = lanes_[next_];
    operation read = take() != nullptr ? take_from(one) : list_from(one);
    // A claim with a key must stay, because a retry of the request returns it.
    if (succeeds_despite_failure() && is_claim(read) && take()->idempotency_key.empty())
      one.part = queue.send_undoable(*this, one.shard, std::move(read), next_);
    else
      one.part = queue.send(*this, one.shard, std::move(read), next_);
  }

  [[nodiscard]] operation list_from(const lane& one) const {
    auto list = first_match(one);
    list.limit = static_cast<std::uint32_t>(page_.messages_left());
    list.bytes_max = page_.bytes_left();
    operation out = read_part(std::move(list));
    out.want_bodies = whole().want_bodies;
    return out;
  }

  [[nodiscard]] operation take_from(const lane& one) const {
    queue::take part = *take();
    part.from = position_in(one);
    part.bytes_max = page_.bytes_left();
    if (const auto left = page_.messages_left(); left != 0 && left < part.limit)
      part.limit = static_cast<std::uint32_t>(left);
    if (!part.only.empty()) {
      part.only = places_in(one.shard);
      if (part.only.empty()) part.only.emplace_back(); // a replay; no message has this place
    }
    operation out = take_part(whole(), std::move(part));
    if (whole().in_steps) out.steps_limit = page_.messages_left();
    return out;
  }

  void on_listed(queue_context& queue, lane& from, operation_result& outcome) {
    const auto* const listed = std::get_if<queue::messages_answer>(&outcome.what);
    if (listed == nullptr) return fail(queue, error_in(outcome));
    if (listed->problem != errc::ok) return fail(queue, listed->problem);
    if (listed->remembered) return report_remembered(queue);
    if (!listed->items.empty() && !page_.has_room_for(listed->items.front())) return finish(queue, true);
    page_.add_listed(from.shard, outcome);
    leave_lane(queue, from, listed->last, listed->more);
  }

  void on_taken(queue_context& queue, lane& from, operation_result& outcome) {
    page_.add_taken(whole(), from.shard, outcome);
    const auto* const taken = std::get_if<queue::take_reply>(&outcome.what);
    if (taken == nullptr) return fail(queue, error_in(outcome));
    if (taken->problem != errc::ok) return fail(queue, taken->problem);
    leave_lane(queue, from, taken->last, taken->more && !page_.is_empty());
  }

  /// The page ends with a partition that has more, because a marker cannot return to an earlier one. The cursor begins
  /// with the next partition, so that a backlog in one does not starve the others.
  void leave_lane(queue_context& queue, lane& from, place last, bool has_more) {
    if (last != place{}) from.reached = last;
    from.is_unread = false;
    ++next_;
    if (has_more) return finish(queue, true);
    read_next(queue);
  }

  void wait_or_finish(queue_context& queue) {
    const instant now = queue.now();
    if (asked_.held_until <= now || queue.is_draining() || is_abandoned()) return finish(queue, false);
    if (!whole().waiter_slot) queue.hold(asked_.number); // a stream counts as a waiter already
    stage_ = stage::waiting;
    if (probe_not_before_ > now) return queue.wake_at(*this, std::min(probe_not_before_, asked_.held_until));
    probe_not_before_ = now + held_probe_spacing;
    for (std::size_t i = 0; i < lanes_.size(); ++i)
      lanes_[i].part =
          queue.send(*this, lanes_[i].shard, read_part(first_match(lanes_[i]), asked_.held_until - now), i);
    queue.wake_at(*this, asked_.held_until);
  }

  void on_moved(queue_context& queue, shard_id shard) {
    if (is_abandoned()) return finish(queue, false);
    if (take() == nullptr || page_.is_empty()) {
      stop(queue);
      return queue.restart(asked_.number);
    }
    // What was taken cannot be taken again. A layout only grows, so the partitions that are left are still valid.
    const auto& shards = queue.layout().shards;
    if (++resends_ > scan_resends_max || std::ranges::find(shards, shard) == shards.end())
      return fail(queue, errc::busy);
    read_next(queue);
  }

  void withdraw_probes(queue_context& queue) {
    for (lane& one : lanes_) {
      const part_number sent = std::exchange(one.part, 0);
      if (sent != 0 && stage_ == stage::waiting) queue.withdraw(sent);
    }
  }

  void stop(queue_context& queue) {
    withdraw_probes(queue);
    queue.wake_at(*this, no_instant);
    stage_ = stage::done;
  }

  [[nodiscard]] result_ptr close(queue_context& queue, bool more) {
    stop(queue);
    auto out = page_.join(whole(), more);
    out->cursor_before = start_;
    out->cursor = position(next_);
    return out;
  }

  void finish(queue_context& queue, bool more) { queue.finish(asked_.number, close(queue, more)); }

  void report_remembered(queue_context& queue) {
    page_ = page{whole()};
    auto out = close(queue, false);
    std::get<queue::messages_answer>(out->what).remembered = true;
    queue.finish(asked_.number, std::move(out));
  }

  [[nodiscard]] bool has_taken() const { return take() != nullptr && !page_.is_empty(); }
  /// Messages that were taken must be shown, so that page ends early and the next one meets the failure. A call in
  /// steps promises to handle all messages, so it cannot do that.
  [[nodiscard]] bool succeeds_despite_failure() const { return has_taken() && !whole().in_steps; }

  void fail(queue_context& queue, error why) {
    if (succeeds_despite_failure()) {
      auto short_page = close(queue, true);
      short_page->has_unknown_part = is_unsure(why.code);
      return queue.finish(asked_.number, std::move(short_page));
    }
    auto out = failure(has_taken() ? error{errc::unknown_outcome} : std::move(why));
    out->claimed_elsewhere = std::move(close(queue, false)->claimed_elsewhere);
    queue.finish(asked_.number, std::move(out));
  }

  partition_cursor start_;
  std::size_t passed_;
  request asked_;
  page page_;
  shard_id home_;
  std::vector<lane> lanes_;
  std::size_t next_ = 0; ///< the lane that is being read
  stage stage_ = stage::probing;
  instant probe_not_before_;
  unsigned resends_ = 0;
  bool withdrawn_ = false;
};

} // namespace

job_ptr make_scan(partition_cursor start, std::size_t passed) {
  return std::make_shared<scan>(std::move(start), passed);
}

} // namespace burrow::partitioning
