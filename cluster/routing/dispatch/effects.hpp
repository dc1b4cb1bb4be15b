// What a dispatcher (dispatcher.hpp) reads from its node, and what it tells the node to do.
#pragma once

#include "cluster/routing/router.hpp"

#include <memory>
#include <variant>
#include <vector>

namespace burrow::dispatching {

using partitioning::operation_ptr;
using partitioning::result_ptr;
/// Names a request or a call. Chosen by the dispatcher, from 1, and never reused.
using partitioning::request_number;

enum class call_kind : std::uint8_t { read, command };

/// The caller's own reference to whatever waits for a result. The dispatcher only stores it.
struct requester {
  std::shared_ptr<void> handle{};
  std::uint8_t kind = 0;
};

/// One partition of a queue, and its queue actor on this node. The caller creates it and sets `shard`; the other fields
/// belong to the dispatcher. It must stay alive while it has requests, or while there are effects.
struct queue_entry {
  shard_id shard;
  bool is_open = false;                  ///< the queue actor is known
  std::size_t requests = 0;              ///< including those on other nodes
  std::vector<request_number> waiting{}; ///< for the queue actor
};

/// What this node knows about where shards are. It may be out of date.
class environment {
 public:
  virtual ~environment() = default;
  [[nodiscard]] virtual queue_entry& entry_of(const operation& op) = 0;
  /// 0 = none is known.
  [[nodiscard]] virtual node_id known_leader(shard_id shard) const = 0;
  [[nodiscard]] virtual bool holds_replica(shard_id shard) const = 0;
  /// A node with a replica that is neither this one nor `avoided`; another one for each attempt. 0 = there is none.
  [[nodiscard]] virtual node_id another_holder(shard_id shard, node_id avoided, std::size_t attempt) const = 0;
  /// The value of operation::by_ref_above for sending it to that node.
  [[nodiscard]] virtual std::uint32_t by_ref_above(const operation& op, shard_id shard, node_id to) const = 0;
  /// A part for the shard has ended, so known_leader() is current.
  virtual void note_result(shard_id shard) = 0;
};

/// Find or start the queue actor, and report it with queue_opened().
struct open_queue {
  queue_entry* queue = nullptr;
};
/// Report the result with completed_here().
struct submit_here {
  request_number number = 0;
  queue_entry* queue = nullptr;
  operation_ptr op;
};
struct withdraw_here {
  request_number number = 0;
  queue_entry* queue = nullptr;
};
/// Tell the queue actor that the time of a waiting take has run out. Its result is reported as usual.
struct end_wait_here {
  request_number number = 0;
  queue_entry* queue = nullptr;
};
/// Report what becomes of it with send_failed(), operation_returned() or call_lost().
struct forward_operation {
  request_number number = 0;
  node_id to;
  shard_id shard;
  unsigned hops = 1; ///< including this one
  duration patience{0};
  operation_ptr op;
  bool is_repeat = false;
  bool is_watch = false; ///< a read that is held for the router
};
/// Tell the other node that the client has left. A result may still arrive.
struct withdraw_remote {
  request_number number = 0;
};
/// Like end_wait_here, for the other node.
struct end_wait_remote {
  request_number number = 0;
};
/// Drop the result if it arrives.
struct forget_remote {
  request_number number = 0;
};
/// Send it to this node's replica, and report that with call_returned() or call_not_sent().
struct call_here {
  request_number number = 0;
  shard_id shard;
};
/// Report what becomes of it with send_failed(), call_returned() or call_lost().
struct forward_call {
  request_number number = 0;
  node_id to;
  shard_id shard;
  duration patience{0};
};
/// Look up this node's replicas again, and then call replicas_found().
struct find_replicas {};
/// Have this node's replica, if there is one, start an election.
struct wake_shard {
  shard_id shard;
};
/// Get the bodies that `outcome` lacks, from `source` at the latest, and report them with bodies_fetched().
struct fetch_bodies {
  request_number number = 0;
  shard_id shard;
  node_id source;
  result_ptr outcome;
};
/// A routed request counts as a waiter of its account from now on. Call reject_waiter() if there are too many.
struct hold_request {
  request_number number = 0;
  operation_ptr op;
};
/// The same for a stream, whose `waiter_slot` outlives the request.
struct reserve_stream_slot {
  request_number number = 0;
  operation_ptr op;
};
/// This node has run the operation as the leader. `origin` is the node that its client called; 0 = not known.
struct count_operation {
  shard_id shard;
  node_id origin;
  operation_ptr op;
};
/// Emitted exactly once for each start(). After a withdrawal `to` is empty, and the dispatcher undoes the claims.
struct finish_request {
  request_number number = 0;
  requester to;
  result_ptr outcome;
  operation_ptr routed{}; ///< the operation, if the router ran it
};
/// Emitted exactly once for each start_call().
struct finish_call {
  request_number number = 0;
  errc failure = errc::ok; ///< ok = the result that was returned last is final, even if it is an error
};

using effect =
    std::variant<submit_here, finish_request, count_operation, open_queue, withdraw_here, forward_operation,
                 withdraw_remote, forget_remote, call_here, forward_call, find_replicas, wake_shard, fetch_bodies,
                 hold_request, reserve_stream_slot, finish_call, end_wait_here, end_wait_remote>;

} // namespace burrow::dispatching
