// The inside of a queue actor (queue_actor.hpp). Requests come in by submit, go to the replica in one message for each
// drain of the mailbox, and leave in one message for each dispatcher. queue_shell.cpp has that traffic,
// queue_waiting.cpp those who are held, queue_lookups.cpp job lookups, and queue_watches.cpp what a partition adds.
#pragma once

#include "actors/queue/command_window.hpp"
#include "actors/queue/lookup_table.hpp"
#include "actors/queue/queue_actor.hpp"
#include "actors/queue/queue_request.hpp"
#include "actors/queue/usage_gate.hpp"
#include "cluster/routing/watch_rule.hpp"

#include <caf/all.hpp>

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <unordered_map>
#include <vector>

namespace burrow {

class queue_shell {
public:
  static constexpr const char* actor_name = "queue";
  using key = std::uint64_t; ///< of a request; ascending, so it is the order of arrival. 0 = our own look.

  queue_shell(shell<queue_shell>* self, queue_actor_options options);
  ~queue_shell();
  queue_shell(const queue_shell&) = delete;
  queue_shell& operator=(const queue_shell&) = delete;
  caf::behavior behavior();

private:
  // Traffic (queue_shell.cpp).
  void take_in(submit& m);
  [[nodiscard]] errc refused(const operation& what) const;
  /// False: it is a stream's, and there is no place among the waiters for one more.
  [[nodiscard]] bool take_slot(key k);
  /// A place among the held requests of the account; holds nothing if there is none.
  [[nodiscard]] budget_share waiter_share();
  void begin(key k);
  void look(key k);
  void ask(key k, queue::query what);
  void propose(key k);
  /// False: another request with its key is running, and it was told so.
  [[nodiscard]] bool begin_key(key k);
  void end_key(queue_request& r);
  void on_results(shard_results& m);
  void on_reply(reply_effect& m);
  void on_take(key k, reply_effect& m, queue::take_reply& r);
  void note_inserted(const operation& insert, const queue::insert_reply& r);
  void on_answer(answer_effect& m);
  void fill_window();
  void finish(key k, operation_result what);
  void finish(key k, const error& why) { finish(k, operation_result{why, {}, 0}); }
  void flush_later();
  void flush();
  void send_out();
  /// Not for ever: then the answer is `at_last`.
  void retry_later(key k, errc at_last = errc::not_leader, duration pause = limits::tick);
  void retry_all();
  /// The replica does not lead and has done nothing.
  void not_led(key k);
  [[nodiscard]] bool led_elsewhere() const { return o_.common->led_by && !o_.common->led_by->leads_here(o_.shard); }
  void down(const caf::down_msg& m);
  void adopt(const replicas& m);
  void stop();
  [[nodiscard]] queue_request& at(key k) { return requests_.find(k)->second; }

  // The account's limits in a cluster (queue_quota.cpp).
  /// False: the request waits for the account's usage to be read again.
  [[nodiscard]] bool pass_usage_gate(key k);
  /// True: it was refused on figures older than itself, and runs again after a refresh.
  [[nodiscard]] bool retry_stale_refusal(key k, const queue::reply& reply);
  void leave_usage_gate(key k);

  // Those who are held (queue_waiting.cpp).
  void hold(key k);
  /// Updates the counts and metrics of held requests.
  void count_held(const operation& what, int change);
  void wake_same_key(const std::string& idempotency_key);
  /// Wakes the resent copies of a long poll that has just claimed, so that they get its reply.
  void wake_resent(const queue::request_id& id);
  void forget_resent(key k);
  void ensure_watch();
  void send_watch() { self_->send(o_.replica, watch{o_.queue, watching_, me(), watches_endings_}); }
  /// 0: nothing became visible, but some came in hidden or are others than they were.
  void on_takeable(std::uint64_t count);
  void wake_takers(std::uint64_t count);
  /// Has those who wait claim what comes in by the same entry: no second sync before it is delivered.
  void claim_arriving();
  void wake_readers();
  void wake_readers_before_takers();
  void release_deferred_takers();
  void wake_those_who_look_further();
  void own_look();
  void on_look(key k, const queue::look_answer& a);
  void look_again_at(instant next_visible);
  /// Sets the time of the next own look, if the answer says when something can be taken.
  void plan_look(const queue::look_answer& seen);
  /// The queue's rate allows the next message after `wait`.
  void look_after(duration wait);
  void withdraw_one(const withdraw& m);
  void on_end_wait(const end_wait& m);
  void expire_waiters(duration now);
  void hand_back();
  void empty_handed(key k);
  [[nodiscard]] bool anyone_waits() const { return !takers_.empty() || !readers_.empty() || !watches_.empty(); }

  // Job lookups (queue_lookups.cpp).
  void admit_lookup(key k);
  void forget_lookup(key k);
  void start_lookup_reads();
  /// False if `found` is its response.
  [[nodiscard]] bool hold_lookup(key k, const queue::jobs_answer& found);
  void on_jobs_ended(const queue::jobs_ended& notice);
  void watch_endings(bool on);

  // A partition (queue_watches.cpp).
  void note_partition_request(const operation& what);
  /// The answer to a look that a dispatcher sent.
  void on_look_request(key k, const queue::look_answer& a);
  /// `notices_seen`: the value of `notices_` when the replica was asked.
  void note_takeable(bool takeable, std::uint64_t notices_seen);
  void note_take(const queue_request& r, const queue::take_reply& reply);
  void answer_watches();
  void on_configured(const queue::settings_reply& reply);

  // Time (queue_timers.cpp).
  [[nodiscard]] caf::actor me() const { return caf::actor_cast<caf::actor>(self_); }
  [[nodiscard]] duration now() const { return o_.common->clock().steady; }
  void tick();
  bool end_if_idle(duration idle_for);
  void rearm();

  shell<queue_shell>* self_;
  queue_actor_options o_;
  std::unordered_map<key, queue_request> requests_;
  key last_key_ = 0;
  std::size_t held_ = 0;           ///< requests that were held and are not answered yet
  std::size_t waiters_ = 0;        ///< those of them that no dispatcher counts
  std::set<key> takers_, readers_; ///< held now, the longest-waiting first
  std::set<key> woken_readers_;    ///< held takers wait for the reads of these
  std::set<key> watches_;
  lookup_table lookups_;
  std::set<std::tuple<std::uint64_t, std::uint64_t, key>> resent_; ///< held takes with `again`, by gateway and number
  partitioning::watch_rule watch_rule_;
  std::deque<key> lined_up_;       ///< for room in the window
  command_window window_;          ///< commands with the replica or in `outgoing_`
  std::vector<key> retrying_;
  std::map<key, usage_gate::request> gated_; ///< requests that may add to the account
  duration queue_charged_until_{0};
  shard_work outgoing_;            ///< sent at the end of this drain
  std::vector<std::pair<caf::actor, completed>> answers_;
  std::optional<duration> look_at_, retry_at_, armed_, watches_due_;
  duration next_deadline_{duration::max()}; ///< no waiter's time ends before it
  duration worked_at_;
  std::uint64_t notices_ = 0;      ///< times that the queue was said to be takeable
  std::uint64_t own_look_notices_ = 0; ///< `notices_` when the last own look was sent
  std::uint64_t arriving_ = 0;         ///< messages of inserts that this drain sends to the replica
  std::uint32_t left_alone_ = 0;       ///< inserts for which nobody is to claim, since the last who tried found nothing
  std::uint64_t wakes_ = 0;        ///< messages that no woken taker has been sent for yet
  std::unordered_map<std::string, key> running_; ///< idempotency keys of requests with the replica, and whose they are
  bool takeable_ = false;                        ///< a take left something, or an insert added it: no look is needed
  bool queue_exists_ = false;      ///< as the last look, take or insert said
  bool watching_ = false, looking_ = false, flushing_ = false, stopping_ = false, replica_lost_ = false;
  bool watches_endings_ = false;
  bool claiming_arriving_ = false; ///< takes are proposed for what inserts of this drain bring
  bool is_polled_ = false;         ///< see operation_result::is_polled
  bool partitioned_ = false;       ///< a dispatcher has treated it as a partition, so `watch_rule_` is kept up to date
};

} // namespace burrow
