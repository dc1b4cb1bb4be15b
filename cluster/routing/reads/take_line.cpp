// The read job of a queue. It serves takes that want the next messages of any one partition, and delegates the rest.
// A long poll waits here, never at a partition, so that a message in any partition can wake it.
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/layout.hpp"
#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/reads/claim_notes.hpp"
#include "cluster/routing/reads/poll.hpp"
#include "cluster/routing/reads/read_jobs.hpp"
#include "cluster/routing/reads/watch_set.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace burrow::partitioning {
namespace {

/// Watches continue this long after the last take, so that busy workers learn of a backlog in another zone.
constexpr duration watch_after_last_take{10'000};

/// Whether the partition certainly did nothing, for a reason that may not apply to the others.
bool is_partition_failure(errc code) {
  return code == errc::not_leader || code == errc::transferring || code == errc::unavailable || code == errc::busy ||
         code == errc::timed_out || code == errc::draining || code == errc::no_space;
}

/// The router then refuses a take, or sends it to the home as that of an ordinary queue.
bool is_deleted(const queue_context& queue) { return queue.layout().ending || !queue.layout().is_partitioned(); }

bool asks_for_lifo_take(const operation& what) {
  if (const auto* const take = std::get_if<queue::take>(&what.what)) return take->order == queue::take_order::lifo;
  const auto& list = std::get<queue::list_messages>(what.what);
  return list.taking && list.order == queue::take_order::lifo;
}

error lifo_over_partitions() {
  return {errc::invalid_parameter, "A take cannot use order=lifo on a queue with several partitions, because messages "
                                   "in different partitions have no order."};
}

class take_line final : public job {
 public:
  void start(queue_context& queue, request what) override {
    if (queue.layout().shards.size() > 1 && asks_for_lifo_take(*what.what))
      return queue.delegate(what.number, make_refusal_job(failure(lifo_over_partitions())));
    if (auto other = make_job_for(queue, *what.what)) return queue.delegate(what.number, std::move(other));
    follow_layout(queue);
    last_take_ = queue.now();
    taker& added = takers_[what.number];
    added.asked = std::move(what);
    added.seeks_key = !take_of(added).idempotency_key.empty();
    if (added.seeks_key) added.seen.look_at_rest(queue, *this, added.asked);
    advance(queue, added);
    settle(queue);
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    follow_layout(queue);
    note_availability(sent, *outcome);
    if (sent.tag == watch_set::tag) {
      if (watches_.completed(queue, sent, *outcome)) ready_.mark_ready(sent.shard);
    } else if (const auto found = takers_.find(sent.tag); found != takers_.end()) {
      taker& one = found->second;
      if (one.taking == sent.number && one.noting)
        on_note_stored(queue, one, sent.shard, std::move(outcome));
      else if (one.taking == sent.number)
        on_take(queue, one, sent.shard, std::move(outcome));
      else if (one.note_looks.erase(sent.number) == 1)
        on_note_look(queue, one, sent.shard, *outcome);
      else if (one.seen.awaits(sent))
        on_look(queue, one, sent.shard, *outcome);
    }
    settle(queue);
  }

  void withdraw(queue_context& queue, request_number number) override {
    const auto found = takers_.find(number);
    if (found == takers_.end()) return;
    found->second.withdrawn = true;
    advance(queue, found->second);
    settle(queue);
  }

  void drain(queue_context& queue) override {
    while (!line_.empty()) finish_empty(queue, takers_.at(*line_.begin()));
    settle(queue);
  }

  void wake(queue_context& queue) override {
    timer_ = no_instant;
    follow_layout(queue);
    // A watch is only a hint, so a long poll ends as a short poll.
    while (!deadlines_.empty() && deadlines_.begin()->first <= queue.now()) {
      taker& one = takers_.at(deadlines_.begin()->second);
      leave_line(one);
      advance(queue, one);
    }
    settle(queue);
  }

  void layout_changed(queue_context& queue) override {
    follow_layout(queue);
    if (is_deleted(queue)) {
      while (!line_.empty()) restart(queue, takers_.at(*line_.begin()));
    }
    settle(queue);
  }

 private:
  struct taker {
    request asked;
    poll seen;
    part_number taking = 0;   ///< its take in flight
    bool seeks_key = false;   ///< it is not known yet whether a partition remembers its idempotency key
    bool replays = false;     ///< its take went to the partition that remembers the key
    bool tried_ready = false; ///< as a short poll, it has had its one try without a look
    bool withdrawn = false;

    // claim_notes.hpp
    std::optional<shard_id> noting{};    ///< the partition that its take will go to; `taking` is then the note
    std::set<shard_id> failed_keepers{}; ///< of that note
    std::set<part_number> note_looks{};  ///< in flight
    std::optional<shard_id> sought{};    ///< the missing partition, once notes for it have been sought
    bool may_have_note = false;
  };

  static const queue::take& take_of(const taker& one) { return std::get<queue::take>(one.asked.what->what); }
  static bool is_abandoned(const taker& one) { return one.withdrawn || has_client_left(*one.asked.what); }

  void follow_layout(queue_context& queue) {
    if (shards_ == queue.layout().shards) return;
    shards_ = queue.layout().shards;
    ready_.assign(shards_, queue.options().seed);
    watches_.withdraw_all(queue);
    unavailable_.clear();
  }

  void note_availability(const part& sent, const operation_result& outcome) {
    const error* const why = outcome.failed();
    if (why == nullptr) {
      unavailable_.erase(sent.shard);
    } else if (sent.tag == watch_set::tag ? why->code == errc::not_leader : is_partition_failure(why->code)) {
      unavailable_.insert(sent.shard);
      if (why->code == errc::not_leader) ready_.mark_empty(sent.shard);
    }
  }

  /// Decides the next step of a take. It may finish it.
  void advance(queue_context& queue, taker& one) {
    if (one.taking != 0) return;
    if (is_abandoned(one)) return finish_empty(queue, one);
    if (one.seeks_key && !is_key_new(queue, one)) return;
    one.seeks_key = false;
    if (one.asked.held_until > queue.now() && !queue.is_draining()) return hold(queue, one);
    short_poll(queue, one);
  }

  void short_poll(queue_context& queue, taker& one) {
    if (!std::exchange(one.tried_ready, true)) {
      const auto ready = ready_.pick([&](shard_id at) { return ready_.is_ready(at) && !one.seen.is_ruled_out(at); });
      if (ready) return send_take(queue, one, *ready);
    }
    one.seen.look_at_rest(queue, *this, one.asked);
    auto next = ready_.pick([&](shard_id at) { return one.seen.is_promising(at) && queue.is_local(at); });
    if (!next && !one.seen.awaits_local(queue, unavailable_))
      next = ready_.pick([&](shard_id at) { return one.seen.is_promising(at); });
    if (next) return send_take(queue, one, *next);
    if (one.seen.awaits_any()) return;
    if (const auto& why = one.seen.first_failure()) return finish(queue, one, failure(*why));
    finish_empty(queue, one);
  }

  void hold(queue_context& queue, taker& one) {
    if (is_deleted(queue)) return restart(queue, one);
    one.seen = {};
    if (line_.empty()) {
      if (const auto shard = pick_for_long_poll()) return send_take(queue, one, *shard);
    }
    queue.hold(one.asked.number);
    line_.insert(one.asked.number);
    deadlines_.emplace(one.asked.held_until, one.asked.number);
  }

  void leave_line(const taker& one) {
    line_.erase(one.asked.number);
    deadlines_.erase({one.asked.held_until, one.asked.number});
  }

  std::optional<shard_id> pick_for_long_poll() {
    return ready_.pick([&](shard_id at) { return ready_.has_room(at); });
  }

  void send_take(queue_context& queue, taker& one, shard_id shard) {
    last_take_ = queue.now(); // a long poll that has left the line still needs the watches
    ready_.take_sent(shard);
    if (take_of(one).idempotency_key.empty() || one.replays || !keeps_claim_notes(queue))
      return send_claim(queue, one, shard);
    one.noting = shard;
    one.failed_keepers.clear();
    const bool is_sent = send_note(queue, one, shard);
    BURROW_ASSERT(is_sent);
  }

  void send_claim(queue_context& queue, taker& one, shard_id shard) {
    one.taking = queue.send(*this, shard, take_part(*one.asked.what, take_of(one)), one.asked.number);
  }

  /// False if no partition is left that could keep it.
  bool send_note(queue_context& queue, taker& one, shard_id target) {
    const auto keeper = choose_note_keeper(queue, target, unavailable_, one.failed_keepers);
    if (keeper) one.taking = queue.send(*this, *keeper, claim_note(*one.asked.what, target), one.asked.number);
    return keeper.has_value();
  }

  void on_note_stored(queue_context& queue, taker& one, shard_id keeper, result_ptr outcome) {
    const shard_id target = one.noting.value_or(shard_id{});
    const auto* const reply = std::get_if<queue::take_reply>(&outcome->what);
    const bool goes_on = !is_abandoned(one) && !is_moved(*outcome) && queue.layout().index_of(keeper).has_value();
    if (goes_on && reply != nullptr && reply->problem == errc::ok) {
      one.noting.reset();
      return send_claim(queue, one, target);
    }
    one.failed_keepers.insert(keeper);
    if (goes_on && reply == nullptr && send_note(queue, one, target)) return;
    ready_.take_returned(target);
    if (!goes_on) return restart(queue, one);
    if (reply == nullptr) return finish(queue, one, failure(read_error(*outcome))); // nothing was claimed
    deliver(queue, one, keeper, std::move(outcome));
  }

  /// Whether no partition can hold a claim with the take's key. It may finish the take instead.
  bool is_key_new(queue_context& queue, taker& one) {
    const auto missing = one.seen.unanswered();
    if (missing.empty()) return true;
    const bool is_one_down = missing.size() == 1 && (unavailable_.contains(missing.front()) ||
                                                     queue.leader_of(missing.front()).node.value == 0);
    if (is_one_down && keeps_claim_notes(queue) && !one.may_have_note) {
      if (!one.sought) seek_notes(queue, one, missing.front());
      return one.note_looks.empty();
    }
    const auto& why = one.seen.first_failure();
    if (why && !one.seen.awaits_any()) finish(queue, one, failure(*why));
    return false;
  }

  void seek_notes(queue_context& queue, taker& one, shard_id target) {
    one.sought = target;
    const operation look = look_for_claim_note(*one.asked.what, target);
    for (const shard_id shard : queue.layout().shards)
      if (shard != target) one.note_looks.insert(queue.send(*this, shard, look, one.asked.number));
  }

  void on_note_look(queue_context& queue, taker& one, shard_id keeper, const operation_result& outcome) {
    if (!one.seeks_key) return; // the missing partition has responded after all
    if (is_moved(outcome)) return restart(queue, one);
    const auto* const seen = std::get_if<queue::look_answer>(&outcome.what);
    one.may_have_note = one.may_have_note || seen == nullptr || seen->remembered ||
                        (seen->has_former_keys && had_no_notes(queue.layout(), keeper, one.sought.value_or(keeper)));
    advance(queue, one);
  }

  void on_look(queue_context& queue, taker& one, shard_id shard, const operation_result& outcome) {
    // While its take is in flight the request cannot start again: the take may have claimed something.
    if (is_moved(outcome) && one.taking == 0) return restart(queue, one);
    if (is_moved(outcome))
      one.seen.forget(shard);
    else
      one.seen.note_look(shard, outcome);
    const auto* const seen = std::get_if<queue::look_answer>(&outcome.what);
    if (one.seeks_key && seen != nullptr && seen->remembered) {
      one.seeks_key = false;
      one.replays = true;
      return send_take(queue, one, shard);
    }
    advance(queue, one);
  }

  void on_take(queue_context& queue, taker& one, shard_id shard, result_ptr outcome) {
    one.taking = 0;
    ready_.take_returned(shard);
    if (is_moved(*outcome)) return restart(queue, one);
    const bool was_replay = std::exchange(one.replays, false);
    const auto* const reply = std::get_if<queue::take_reply>(&outcome->what);
    if (reply == nullptr) {
      const error why = error_in(*outcome);
      if (was_replay || is_abandoned(one) || !is_partition_failure(why.code)) return finish(queue, one, failure(why));
      ready_.mark_empty(shard);
      one.seen.note_failure(shard, why);
      return advance(queue, one);
    }
    if (reply->problem != errc::ok || reply->replayed) return deliver(queue, one, shard, std::move(outcome));
    watches_.note_take(shard, reply->count > 0);
    if (reply->count > 0 && reply->visible_left)
      ready_.mark_ready(shard);
    else
      ready_.mark_empty(shard);
    if (reply->count > 0) return deliver(queue, one, shard, std::move(outcome));
    one.seen.note_empty(shard, reply->queue_exists);
    advance(queue, one);
  }

  void deliver(queue_context& queue, taker& one, shard_id shard, result_ptr outcome) {
    const place last = std::get<queue::take_reply>(outcome->what).last;
    outcome->shard = shard;
    outcome->cursor_before = partition_cursor{.places = {{shards_.front(), place{}}}};
    outcome->cursor = outcome->cursor_before;
    if (shard == shards_.front())
      outcome->cursor->places.front().after = last;
    else
      outcome->cursor->places.push_back({shard, last});
    finish(queue, one, std::move(outcome));
  }

  void finish_empty(queue_context& queue, taker& one) {
    queue::take_reply nothing;
    nothing.queue_exists = one.seen.queue_exists();
    auto outcome = std::make_shared<operation_result>();
    outcome->what = std::move(nothing);
    outcome->cursor = outcome->cursor_before = partition_cursor{};
    finish(queue, one, std::move(outcome));
  }

  void finish(queue_context& queue, taker& one, result_ptr outcome) {
    last_take_ = queue.now();
    queue.finish(remove(one), std::move(outcome));
  }

  void restart(queue_context& queue, taker& one) {
    if (is_abandoned(one)) return finish_empty(queue, one);
    queue.restart(remove(one));
  }

  request_number remove(const taker& one) {
    const request_number number = one.asked.number;
    leave_line(one);
    takers_.erase(number);
    return number;
  }

  /// Serves the longest-waiting takes as far as partitions are ready, and then updates the watches and the timer.
  void settle(queue_context& queue) {
    while (!line_.empty()) {
      taker& first = takers_.at(*line_.begin());
      if (is_abandoned(first)) {
        finish_empty(queue, first);
        continue;
      }
      const auto shard = pick_for_long_poll();
      if (!shard) break;
      leave_line(first);
      send_take(queue, first, *shard);
    }
    const instant due = update_watches(queue);
    // A timer that fires early only costs a call of wake(), so it is not moved with each take.
    if (due == timer_ || (due != no_instant && timer_ != no_instant && timer_ < due)) return;
    timer_ = due;
    queue.wake_at(*this, due);
  }

  /// Returns when the job has to wake up next.
  instant update_watches(queue_context& queue) {
    const instant idle_at = last_take_ + watch_after_last_take;
    const bool is_idle = last_take_ == no_instant || idle_at <= queue.now();
    if (line_.empty() && (is_idle || queue.is_draining() || is_deleted(queue))) {
      watches_.withdraw_all(queue);
      return no_instant;
    }
    const instant due =
        line_.empty() ? idle_at : std::min(deadlines_.begin()->first, queue.now() + watch_set::leader_check_every);
    const instant watch_due = watches_.renew(queue, *this, ready_);
    return watch_due == no_instant ? due : std::min(due, watch_due);
  }

  std::vector<shard_id> shards_;
  ready_set ready_;
  watch_set watches_;
  std::set<shard_id> unavailable_; ///< partitions whose last part has failed
  std::map<request_number, taker> takers_;
  std::set<request_number> line_;                          ///< the takes that are held, in order of arrival
  std::set<std::pair<instant, request_number>> deadlines_; ///< of the same takes
  instant last_take_;
  instant timer_;
};

} // namespace

job_ptr make_read_job() { return std::make_shared<take_line>(); }

} // namespace burrow::partitioning
