// Inside of the dispatcher actor. dispatcher.cpp has the life of a request, dispatcher_queues.cpp and
// dispatcher_shards.cpp the queues and shards of this node, dispatcher_forward.cpp those that lead elsewhere, and
// dispatcher_bodies.cpp the bodies that their leaders leave out.
// dispatcher_partitions.cpp drives the router of partitioned queues. scatter_gather.cpp, take_by_meta.cpp,
// dead_letters.cpp and look_first.cpp have requests in several steps; they see a partitioned queue as one queue.
#pragma once

#include "actors/forwarding/body_calls.hpp"
#include "actors/forwarding/forward_calls.hpp"
#include "actors/gateway/router/dispatcher.hpp"
#include "actors/gateway/router/leader_view.hpp"
#include "actors/gateway/router/long_poll.hpp"
#include "actors/gateway/router/partition_name.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/routing/router.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/actor_addr.hpp>

#include <list>
#include <set>
#include <string>
#include <unordered_map>

namespace burrow {

class dispatcher_state;

/// A request in several steps. Kept alive by the steps that are under way.
class dispatcher_job : public std::enable_shared_from_this<dispatcher_job> {
public:
  virtual ~dispatcher_job() = default;
  /// An operation that it sent to a queue came back.
  virtual void completed(dispatcher_state&, std::shared_ptr<operation_result>) {}
  /// A question that it asked a shard was answered.
  virtual void answered(dispatcher_state&, shard_id, result<queue::answer>) {}
};
using job_ptr = std::shared_ptr<dispatcher_job>;

class dispatcher_state {
public:
  dispatcher_state(caf::event_based_actor* self, dispatcher_options options);
  caf::behavior make_behavior();

  // For jobs.
  void send(std::shared_ptr<operation> what, job_ptr job);
  void ask(shard_id shard, decltype(queue::query::what) what, job_ptr job);
  void finish(const call_ptr& what, std::shared_ptr<operation_result> outcome);
  void begin(const call_ptr& what);
  /// Runs a request again whose bodies could not be fetched, provided that its claim is `undone`.
  void repeat_with_bodies(std::uint64_t number, bool undone);
  [[nodiscard]] const placement::routing& routing() const { return options_.routing; }

private:
  using time_point = caf::actor_clock::time_point;
  struct known_queue;
  struct request {
    std::shared_ptr<operation> what;
    call_ptr owner; ///< or
    job_ptr job;    ///< or neither: nobody waits for it
    std::uint64_t number = 0;
    partitioning::part_number part = 0;        ///< not 0: the router waits for it, instead of an owner or a job
    std::shared_ptr<budget_share> watch_share; ///< of a read that is held at a partition on another node
    known_queue* queue = nullptr;
    time_point deadline{};
    unsigned tries = 0;
    bool withdrawn = false; ///< answered already; kept so that a claim that comes all the same is undone

    // Of shards that may lead elsewhere.
    unsigned hops = 0;      ///< as in call
    node_id asked_by;       ///< likewise: it is not sent back there
    node_id sent_to;        ///< it is under way with this node; 0 = here, or nowhere
    node_id next;           ///< whom the last one asked takes for the leader; 0 = as the table says
    unsigned attempts = 0;  ///< of this trouble, as the next
    time_point trouble_ends{}; ///< then there is no leader to be found; epoch = there is no trouble
    time_point sent_at{}, again_at{}; ///< epoch = it was not sent; it does not wait to be sent again
    time_point held_until{};   ///< of one that may be held
    bool unsure = false;       ///< one that changes something went to a node that was lost
    std::shared_ptr<operation_result> incomplete; ///< the leader's result, while its bodies are being fetched
    bool fetch_failed = false;                    ///< so the leader must send all bodies
  };
  /// One that the router carries out in parts.
  struct routed_request {
    std::shared_ptr<operation> what;
    call_ptr owner; ///< or
    job_ptr job;    ///< or neither: it was withdrawn
    std::unique_ptr<long_poll> poll{};
    bool over_limit = false; ///< of the account's waiters
  };
  struct known_queue {
    partition_name name;
    caf::actor handle; ///< null while it is being resolved
    std::vector<std::uint64_t> waiting;
    std::size_t under_way = 0;
    std::list<partition_name>::iterator used;
    std::optional<shard_id> shard; ///< once it was needed
  };
  struct question_entry {
    shard_id shard;
    decltype(queue::query::what) what;
    job_ptr job;
    time_point deadline{};
    bool sent = false;
    bool elsewhere = false;    ///< to another node
    unsigned attempts = 0;     ///< that found no leader
    time_point trouble_ends{}, again_at{}; ///< as in request
  };

  /// How a shard's leader is asked that is not known here or cannot be reached: through another node.
  struct relay_route {
    node_id by;
    bool works = false; ///< the last one that went there was carried out
    time_point tried{};
    unsigned tries = 0;
  };

  void on_work(dispatcher_work& work);
  void on_completed(const completed& what);
  void on_resolved(const resolved& what);
  void on_results(const shard_results& what);
  void on_replicas(const replicas& what);
  void on_down(const caf::down_msg& down);
  void on_tick();
  void on_drain();

  void start(std::shared_ptr<operation> what, call_ptr owner, job_ptr job);
  void launch(std::uint64_t number, request& r);
  void place(std::uint64_t number, request& r);
  void withdraw(std::uint64_t number, request& r, bool answer);
  /// Withdraws it without an answer. A read is forgotten at once.
  void abandon(std::uint64_t number, request& r);
  void end(request r, std::shared_ptr<operation_result> outcome);
  void undo_claims(const operation_result& outcome, const operation& of);
  [[nodiscard]] std::shared_ptr<operation> unclaim_on(const queue_ref& name, shard_id shard, queue::unclaim undo) const;
  void queue_lost(known_queue& q, bool passivated);
  void ask_all_unsent();
  void send_question(std::uint64_t number, question_entry& q);
  void ask_replica(std::uint64_t number, question_entry& q);
  void answer(std::uint64_t number, result<queue::answer> outcome);
  void forget_replicas();
  void drop_old_queues();
  void deliver();
  void deliver_soon();
  void tick_soon();
  void count_vote(const request& r) const; ///< dispatcher_votes.cpp
  [[nodiscard]] known_queue& queue_named(const queue_ref& name, shard_id partition);
  [[nodiscard]] known_queue& queue_of(const operation& what);
  [[nodiscard]] time_point now() const { return self_->clock().now(); }

  // Elsewhere (dispatcher_forward.cpp).
  [[nodiscard]] bool may_lead_elsewhere() const { return calls_ != nullptr; }
  /// False: the shard leads here.
  [[nodiscard]] bool place_elsewhere(std::uint64_t number, request& r);
  [[nodiscard]] bool ask_elsewhere(std::uint64_t number, question_entry& q);
  /// Errors: as of forward_calls; unavailable too if there is nobody to send it to.
  [[nodiscard]] errc send_to(node_id to, std::uint64_t number, request& r);
  [[nodiscard]] node_id relay(shard_id shard, node_id leader);
  void note_way(shard_id shard, node_id by, errc outcome);
  void on_told(const forward_in& m);
  void on_lost(const forward_lost& m);
  void on_again();
  /// An outcome, or that there is none yet: then it is sent once more, and true is returned.
  [[nodiscard]] bool send_again(std::uint64_t number, const operation_result& outcome, node_id leader);
  [[nodiscard]] bool send_again(std::uint64_t number, const result<queue::answer>& outcome);
  void question_failed(question_entry& q);
  /// One that changes something gets a number, so that it may be sent again when nobody knows what became of it.
  void give_retry_id(operation& what);
  void no_more_repeats(const operation& what);
  void mark_unsure(request& r);
  void outcome_lost(std::uint64_t number, request& r);
  void again(std::uint64_t number, request& r, const error& why);
  void give_up(std::uint64_t number, const error& why);
  void again_soon();
  void wake(shard_id shard);
  [[nodiscard]] static bool is_under_way_here(const request& r) {
    return r.sent_to.value == 0 && r.again_at == time_point{} && !r.incomplete;
  }
  [[nodiscard]] shard_id shard_of(known_queue& q) const;

  // Bodies from this zone (dispatcher_bodies.cpp).
  /// The value of operation::by_ref_above for sending it to that node.
  [[nodiscard]] std::uint32_t by_ref_above(request& r, node_id to) const;
  /// Ends a forwarded request, after fetching the bodies that `leader` left out of its result.
  void end_with_bodies(std::uint64_t number, node_id leader, std::shared_ptr<operation_result> outcome);
  void on_fetched(body_fetcher::finished fetched);

  // Partitioned queues (dispatcher_partitions.cpp).
  [[nodiscard]] partitioning::router_options options_of_router() const;
  [[nodiscard]] instant router_time() const;
  void route(std::uint64_t number, std::shared_ptr<operation> what, call_ptr owner, job_ptr job);
  /// Turns a request that went directly to the queue's home into a routed one, whose first part it is.
  void adopt(request& r);
  /// Passes the request to the router. If it cannot, it replaces a layout_mismatch by an error.
  void on_layout_news(request& r, std::shared_ptr<operation_result>& outcome);
  void complete_part(const request& r, std::shared_ptr<operation_result> outcome);
  void withdraw_routed(const call_ptr& what);
  /// If the account has too many waiters, the share is empty and the request will fail.
  [[nodiscard]] budget_share waiter_share(std::uint64_t number, routed_request& r);
  void claim_stream_slot(std::uint64_t number);
  void carry_out(const partitioning::hold_request& effect);
  void carry_out(const partitioning::send_part& effect);
  void carry_out(const partitioning::withdraw_part& effect);
  void carry_out(const partitioning::finish_request& effect);
  void run_router();
  void on_router_timer();
  void report_router_counters();

  caf::event_based_actor* self_;
  dispatcher_options options_;
  std::uint64_t next_ = 1;
  std::unordered_map<std::uint64_t, request> requests_;
  std::unordered_map<partition_name, known_queue, partition_name_hash, partition_name_equal> queues_;
  std::list<partition_name> used_; ///< front = used last
  std::unordered_map<caf::actor_addr, partition_name> by_address_;
  std::unordered_map<std::uint64_t, question_entry> questions_;
  std::vector<caf::actor> replicas_;
  std::vector<call_ptr> ready_;
  std::unique_ptr<forward_calls> calls_; ///< null: all shards lead here
  std::unique_ptr<body_calls> bodies_;   ///< likewise
  std::unordered_map<shard_id, time_point> woken_;
  std::unordered_map<shard_id, relay_route> ways_round_;
  std::uint64_t gateway_ = 0, last_repeat_ = 0; ///< queue::request_id of this dispatcher
  std::set<std::uint64_t> outstanding_retries_;      ///< numbers that are not answered yet
  bool draining_ = false, ticking_ = false, replicas_asked_ = false, again_soon_ = false, delivering_ = false;

  leader_view leaders_;
  partitioning::router router_;
  std::unordered_map<std::uint64_t, routed_request> routed_;
  std::unordered_map<partitioning::part_number, std::uint64_t> parts_; ///< their numbers in `requests_`
  std::set<instant> router_timers_;                                    ///< that have not fired yet
  partitioning::router_counters reported_;
  bool router_used_ = false;
};

/// For a change that If-None-Match forbids at some versions; false if it is none (look_first.cpp).
[[nodiscard]] bool start_look_first(dispatcher_state& dispatcher, const call_ptr& what);

/// For list_queues, list_tenants and their deletions (scatter_gather.cpp).
void start_scatter_gather(dispatcher_state& dispatcher, call_ptr what);
/// For read_limits.
void start_read_limits(dispatcher_state& dispatcher, call_ptr what);
/// For a take with match_meta: look first, then take what was found.
void start_take_by_meta(dispatcher_state& dispatcher, call_ptr what);

/// For a change of settings with a dead-letter rule; false if it is none (dead_letters.cpp).
[[nodiscard]] bool start_set_rule(dispatcher_state& dispatcher, const call_ptr& what);
/// For a redrive or a subscription: on which shard its target lies. Gives a new subscription its id.
void place_target(operation& what, const placement::routing& how);

/// Whether it may be sent again though nobody knows what became of it.
[[nodiscard]] bool may_repeat(const operation& what);
[[nodiscard]] std::shared_ptr<operation_result> failed_result(error why);
/// What a held request gets when its time runs out.
[[nodiscard]] std::shared_ptr<operation_result> nothing_came(const operation& what);

} // namespace burrow
