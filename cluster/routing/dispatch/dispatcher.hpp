// Takes each request of a node to the leader of its shard, resends it where that is safe, and undoes the claims that no
// client receives. A deterministic state machine without I/O: the dispatcher actor and the partition simulation both
// drive it (README.md).
//
// dispatcher.cpp has the life of a request, resending.cpp the search for a leader, routed.cpp the requests that the
// router splits, published.cpp the inserts into topics, and calls.cpp what goes straight to a replica.
#pragma once

#include "cluster/routing/dispatch/effects.hpp"
#include "cluster/routing/dispatch/retry_ids.hpp"
#include "cluster/routing/forward_limits.hpp"
#include "cluster/routing/topics/publisher.hpp"

#include <map>
#include <optional>
#include <set>
#include <unordered_map>

namespace burrow::dispatching {

struct options {
  partitioning::router_options router{};
  node_id self{};                                 ///< 0 = there are no other nodes
  duration patience{30'000};                      ///< how long a result may take beyond the request's `wait`
  duration leader_wait = limits::leader_wait_max; ///< how long a request waits while no leader is found
  std::uint64_t seed = 0;                         ///< as in retry_ids
  publishing::publisher_options topics{};
};

/// Of a request that another node has forwarded.
struct origin {
  unsigned hops = 0; ///< 0 = it comes from a client of this node
  node_id sender{};
  duration patience{0};
};

struct peer_response {
  node_id from;
  node_id leader; ///< in the opinion of `from`; 0 = none
  zone_id zone;   ///< of the node that ran the operation
};

/// Totals since the dispatcher was created.
struct counters {
  std::uint64_t lost = 0, no_leader = 0; ///< attempts without a result, and requests that found no leader
  std::uint64_t crossed_zones = 0;       ///< operations that ran in another zone
  std::uint64_t leader_bodies = 0;       ///< bodies in results from other nodes that needed no fetch
  bool operator==(const counters&) const = default;
};

class dispatcher {
 public:
  /// `cluster` and `node` must outlive the dispatcher.
  dispatcher(options settings, const partitioning::cluster_view& cluster, environment& node);

  /// Sets the time of the following events. It is that of a monotonic clock, and never no_instant.
  void set_time(instant now) { now_ = now; }

  // Events from clients.
  request_number start(operation_ptr op, requester to, const origin& from = {});
  request_number start_call(shard_id shard, call_kind kind);
  /// The client has left. Does nothing if the request is finished, or has another handle.
  void withdraw(request_number number, const void* handle);
  /// The link to the sender of a forwarded request has ended. The request stops waiting, but a claim that it has made
  /// stays, because the sender will resend it.
  void disconnect(request_number number, const void* handle);
  /// The result did not reach its client.
  void undo_claims(const operation& op, const operation_result& outcome);
  /// The account has too many waiters.
  void reject_waiter(request_number number);
  /// The sender of a forwarded take is stopping, and needs the result now.
  void end_wait(request_number number, const void* handle);
  /// The node is stopping. Ends the wait of all held requests, and holds none from now on (README.md, "A stop").
  void drain();

  // Events from this node.
  void queue_opened(queue_entry& entry, const std::optional<error>& failure);
  /// The queue actor has ended. If it `was_idle`, it had begun none of its requests.
  void queue_lost(queue_entry& entry, bool was_idle);
  void completed_here(request_number number, result_ptr outcome);
  /// `bodies` is empty if the fetch has failed.
  void bodies_fetched(request_number number, std::vector<shared_bytes> bodies);
  void call_not_sent(request_number number);
  void replicas_found();
  void replica_lost(shard_id shard);
  void tick();

  // Events from other nodes.
  /// Nothing was sent. With `unavailable`, the node cannot be reached.
  void send_failed(request_number number, errc why);
  void operation_returned(request_number number, const peer_response& response, result_ptr outcome);
  /// `from` is 0 for this node's replica.
  void call_returned(request_number number, node_id from, errc outcome);
  /// The node is suspected, or its link has ended. Call this before call_lost() for what was sent to it.
  void peer_lost(node_id peer);
  /// No result will arrive, but the other node may have run the operation, or may still do so.
  void call_lost(request_number number);

  /// Replaces the contents of `out`. Carry them out in order; further events are allowed meanwhile.
  void take_effects(std::vector<effect>& out) {
    out.clear();
    out.swap(effects_);
  }
  [[nodiscard]] bool has_effects() const { return !effects_.empty(); }
  /// Whether run_router() has work. Parts that fail at once can cause more, so the caller decides when to go on.
  [[nodiscard]] bool has_router_work() const {
    return (has_routed_ && router_.has_effects()) || publisher_.has_effects();
  }
  void run_router();
  /// When to call tick(); no_instant = never.
  [[nodiscard]] instant next_deadline() const;
  /// Whether a claim is being undone. It may examine every request, so only a stopping node calls it.
  [[nodiscard]] bool has_open_undos() const;

  [[nodiscard]] const counters& totals() const { return totals_; }
  /// Null until the router is first used.
  [[nodiscard]] const partitioning::router_counters* router_totals() const {
    return has_routed_ ? &router_.counters() : nullptr;
  }

 private:
  /// The progress of the search for a leader, for a request or a call.
  struct search {
    unsigned attempts = 0;
    instant gives_up_at{}; ///< no_instant = nothing has failed yet
    instant resume_at{};
    node_id sent_to{};
    bool is_relayed = false;
  };
  enum class stage : std::uint8_t { here, remote, paused, fetching };
  enum class recipient : std::uint8_t { none, client, router, failed_fetch };

  /// An operation for one shard.
  struct request {
    request_number number = 0;
    operation_ptr op;
    queue_entry* queue = nullptr;
    recipient result_for = recipient::none;
    requester client{};
    std::uint64_t parent = 0; ///< the router's part, or the request whose claim this one undoes
    origin from{};
    queue::request_id retry_id{}; ///< if this dispatcher gave it one
    stage at = stage::here;
    search leader{};
    node_id named_leader{}; ///< by the last node that was asked
    instant started{}, held_until{}, deadline{}, sent_at{};
    unsigned queue_losses = 0;
    bool is_poll = false;          ///< a claim that may be held
    bool is_withdrawn = false;     ///< it is kept only to undo a claim that arrives
    bool has_ended_wait = false;   ///< a take whose wait a stop has ended
    bool is_unsure = false;        ///< an earlier attempt may have taken effect, or may still do so
    bool needs_all_bodies = false; ///< a fetch has failed
    bool undo_failed = false;
    /// As in send_part.
    bool is_undone_if_unknown = false;
    std::size_t open_unclaims = 0;
    result_ptr incomplete{}; ///< while its bodies are fetched
  };
  struct routed_request {
    operation_ptr op;
    requester client;
    bool is_withdrawn = false, is_rejected = false;
  };
  struct shard_call {
    request_number number = 0;
    shard_id shard;
    call_kind kind = call_kind::read;
    instant deadline;
    stage at = stage::paused;
    search leader{};
  };
  /// Another node, through which a leader is asked that is unknown here or cannot be reached.
  struct relay_route {
    node_id through{};
    bool works = false; ///< the last request that took it was carried out
    instant tried_at{};
    unsigned tries = 0;
  };

  [[nodiscard]] bool has_peers() const { return options_.self.value != 0; }
  [[nodiscard]] bool leads_here(shard_id shard) const {
    return !has_peers() || node_.known_leader(shard) == options_.self;
  }
  [[nodiscard]] request* find(request_number number);

  // dispatcher.cpp
  void route(request_number number, operation_ptr op, requester to, const origin& from);
  request& add(request_number number, operation_ptr op, recipient result_for);
  void launch(request& r);
  void give_retry_id(request& r);
  void send(request& r);
  void submit(request& r);
  /// Ends its wait at the leader. A read is forgotten; a command is kept for a while, so that its claim can be undone.
  void stop(request& r);
  void forget(request& r);
  /// It may destroy the request.
  void end_wait(request& r);
  /// Delivers `outcome` without waiting for the leader's result, and withdraws the request.
  void abandon(request& r, result_ptr outcome);
  void abandon_unfinished_takes();
  [[nodiscard]] static result_ptr empty_result_of(const request& r);
  /// Destroys the request.
  void end(request& r, result_ptr outcome);
  void deliver(request& r, result_ptr outcome);
  /// Reports an unknown outcome, and keeps the request to learn what it has claimed.
  void keep_for_undo(request& r);
  void send_unclaim(const queue_ref& name, shard_id shard, queue::unclaim undo, request_number parent);
  void end_with_bodies(request& r, node_id source, result_ptr outcome);
  void unclaim_returned(request_number parent, const operation_result& outcome);
  void repeat_with_bodies(request& r);
  void sweep_soon();
  void sweep();

  // resending.cpp
  void forward(request& r);
  [[nodiscard]] bool forward_to(request& r, node_id to, bool is_relay);
  void relay_or_pause(request& r, node_id unreachable);
  [[nodiscard]] node_id first_choice(shard_id shard, const search& leader) const;
  [[nodiscard]] node_id choose_relay(shard_id shard, node_id unreachable);
  /// Returns whether `from` is the shard's relay.
  bool note_relay(shard_id shard, node_id from, errc outcome);
  [[nodiscard]] static bool is_elsewhere(errc code) { return code == errc::not_leader || code == errc::transferring; }
  [[nodiscard]] static bool may_resend(const request& r);
  static void mark_unsure(request& r);
  /// False if `outcome` is final. Otherwise the request is paused, or has ended for lack of a leader.
  [[nodiscard]] bool resend_after(request& r, const operation_result& outcome, node_id named_leader);
  void pause(request& r, const error& why_at_last);
  void back_off(search& leader, shard_id shard);
  void resume_soon();
  void resume();

  // routed.cpp
  void add_routed(request_number number, operation_ptr op, requester client);
  void on_layout_news(request& r, result_ptr& outcome);
  void carry_out(const partitioning::send_part& part);
  void carry_out(const partitioning::withdraw_part& part);
  void carry_out(const partitioning::hold_request& held);
  void carry_out(const partitioning::finish_request& finished);

  // published.cpp
  void start_publish(request_number number, operation_ptr op, requester client);
  /// Passes the result of a request on. If `adoptable`, its operation, turns out to need recipients, it starts again.
  void respond(finish_request finished, const operation_ptr& adoptable);
  /// False if the request is no publish.
  [[nodiscard]] bool withdraw_publish(request_number number, const void* handle);
  void carry_out(const publishing::send_step& step);
  void carry_out(const publishing::finish_publish& finished);

  // calls.cpp
  void send(shard_call& call);
  [[nodiscard]] bool forward_to(shard_call& call, node_id to, bool is_relay);
  void relay_or_pause(shard_call& call, node_id unreachable);
  void pause(shard_call& call);
  void end_call(request_number number, errc failure);
  void resume_calls();
  void sweep_calls();

  options options_;
  environment& node_;
  partitioning::router router_;
  publishing::publisher publisher_;
  retry_ids retry_ids_;
  instant now_, sweep_at_, resume_at_;
  instant abandon_at_; ///< when a stop no longer waits for the results of takes
  request_number last_number_ = 0;
  std::unordered_map<request_number, request> requests_;
  std::set<request_number> paused_; ///< may also list requests that have ended
  std::unordered_map<request_number, routed_request> routed_;
  std::unordered_map<partitioning::part_number, request_number> parts_;
  std::unordered_map<request_number, requester> publishes_;
  std::unordered_map<request_number, publishing::step_number> publish_steps_;
  std::map<request_number, shard_call> calls_;
  std::map<shard_id, relay_route> relays_;
  std::map<shard_id, instant> woken_at_;
  std::vector<effect> effects_;
  counters totals_;
  bool is_draining_ = false, has_routed_ = false;
};

} // namespace burrow::dispatching
