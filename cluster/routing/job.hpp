// A job carries out requests on one partitioned queue in several steps. It sees the router through a queue_context.
#pragma once

#include "cluster/routing/router.hpp"

#include <memory>
#include <utility>

namespace burrow::partitioning {

struct request {
  request_number number = 0;
  operation_ptr what; ///< never modified: parts are copies
  instant held_until; ///< its arrival plus its `wait`
};

/// A part whose result has arrived.
struct part {
  part_number number = 0;
  shard_id shard;
  std::uint64_t tag = 0; ///< as given to send()
};

class queue_context;

/// Kept alive by its unfinished requests, its parts in flight and its timer. No function of the context calls back into
/// the calling job before it returns.
class job : public std::enable_shared_from_this<job> {
 public:
  virtual ~job() = default;
  /// The job must eventually pass the request to finish(), restart() or delegate().
  virtual void start(queue_context& queue, request what) = 0;
  /// Called exactly once for each part. The result is never `behind`: the router repairs that and sends the part again.
  /// If is_moved(), nothing was done and the context already has the new layout.
  virtual void completed(queue_context& queue, const part& sent, result_ptr outcome) = 0;
  /// The client of an unfinished request has left. The request must still be finished, with whatever it has claimed.
  virtual void withdraw(queue_context&, request_number) {}
  /// The node is shutting down: finish long polls. Called for jobs with unfinished requests, and for the read job.
  virtual void drain(queue_context&) {}
  /// The time given to wake_at() has come.
  virtual void wake(queue_context&) {}
  /// The queue has another revision or other partitions. Called for the read job and the limit gate only.
  virtual void layout_changed(queue_context&) {}
};
using job_ptr = std::shared_ptr<job>;

class queue_context {
 public:
  virtual ~queue_context() = default;

  [[nodiscard]] virtual const queue_ref& name() const = 0;
  /// Never empty: without partitions it lists only the home, with revision 0. It changes only between calls of a job.
  [[nodiscard]] virtual const queue::layout& layout() const = 0;
  [[nodiscard]] virtual instant now() const = 0;
  [[nodiscard]] virtual bool is_draining() const = 0;
  [[nodiscard]] virtual const router_options& options() const = 0;
  [[nodiscard]] virtual leader_location leader_of(shard_id shard) const = 0;
  /// Whether the shard has a leader in this node's zone.
  [[nodiscard]] virtual bool is_local(shard_id shard) const = 0;

  /// Sends `what` to a partition. Sets its queue, shard and revision, and clears its retry id. Give a part that may be
  /// withdrawn its own `client`, because withdrawing sets `gone`.
  part_number send(job& sender, shard_id shard, operation what, std::uint64_t tag) {
    return add_part(sender, {0, shard, tag}, std::move(what), false);
  }
  /// Like send(), for a claim with send_part::is_undone_if_unknown.
  part_number send_undoable(job& sender, shard_id shard, operation claim, std::uint64_t tag) {
    return add_part(sender, {0, shard, tag}, std::move(claim), true);
  }
  /// Ends a held part early. completed() is still called for it.
  virtual void withdraw(part_number number) = 0;
  /// Replaces the job's timer; no_instant cancels it.
  virtual void wake_at(job& sleeper, instant at) = 0;

  /// Counts the request as a waiter of its account, once. It is withdrawn if the account has too many.
  virtual void hold(request_number number) = 0;
  virtual void finish(request_number number, result_ptr outcome) = 0;
  /// Routes the request again from the start, after `moved`; nothing of it may have taken effect. It keeps its
  /// `held_until`. Fails it with `busy` after too many restarts, or while the queue is being deleted.
  virtual void restart(request_number number) = 0;
  /// Passes an unfinished request on to another job, and starts that.
  virtual void delegate(request_number number, job_ptr to) = 0;

 private:
  /// Gives the part its number, and sends it.
  virtual part_number add_part(job& sender, part id, operation what, bool is_undone_if_unknown) = 0;
};

[[nodiscard]] bool is_moved(const operation_result& outcome);
[[nodiscard]] result_ptr failure(error why);

/// Creates the job that gets every take and list_messages of one queue. It lives as long as the router remembers the
/// queue, which is at least as long as any job of the queue has a request, a part or a timer.
[[nodiscard]] job_ptr make_read_job();

} // namespace burrow::partitioning
