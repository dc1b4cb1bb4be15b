// The inside of the router. router.cpp keeps track of requests, parts and timers; known_queue.cpp has what concerns one
// queue: its layout, and the choice of a job for each request.
#pragma once

#include "cluster/routing/inserts/free_choice.hpp"
#include "cluster/routing/inserts/key_search.hpp"
#include "cluster/routing/job.hpp"
#include "cluster/routing/limits/limit_gate.hpp"
#include "cluster/routing/reads/shared_reads.hpp"

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <unordered_map>
#include <utility>

namespace burrow::partitioning {

class known_queue;

struct request_entry {
  known_queue* queue = nullptr;
  request what;
  job_ptr owner{};
  unsigned restarts = 0;
  bool held = false, withdrawn = false;
};

struct part_entry {
  known_queue* queue = nullptr;
  job_ptr sender;
  part id;
  operation_ptr what;
  /// How often the queue's layout had changed when it was sent. Nothing: it was adopted.
  std::optional<std::uint64_t> layout_changes{};
  unsigned repairs = 0;
  bool returned = false; ///< its result has arrived, but the job does not have it yet
  bool withdrawn = false;
  bool is_undone_if_unknown = false;
};

class known_queue final : public queue_context, private part_control {
 public:
  known_queue(router_state& router, queue_ref name);

  [[nodiscard]] const queue_ref& name() const override { return name_; }
  [[nodiscard]] const queue::layout& layout() const override { return layout_; }
  [[nodiscard]] instant now() const override;
  [[nodiscard]] bool is_draining() const override;
  [[nodiscard]] const router_options& options() const override;
  [[nodiscard]] leader_location leader_of(shard_id shard) const override;
  [[nodiscard]] bool is_local(shard_id shard) const override;
  void withdraw(part_number number) override;
  void wake_at(job& sleeper, instant at) override;
  void hold(request_number number) override;
  void finish(request_number number, result_ptr outcome) override;
  void restart(request_number number) override;
  void delegate(request_number number, job_ptr to) override;

  void start(request what);
  [[nodiscard]] part_number adopt(request what);
  void completed(part_number number, result_ptr outcome);
  void wake(job& sleeper);
  [[nodiscard]] const job_ptr& read_job() const { return reads_; }
  [[nodiscard]] bool is_idle() const { return uses_ == 0; }

 private:
  void route(request_number number);
  void run(request_number number, const job_ptr& owner);
  [[nodiscard]] job_ptr job_for(const operation& what);
  part_number add_part(job& sender, part id, operation what, bool is_undone_if_unknown) override;
  void address(part_entry& entry, operation what);
  void dispatch(part_number number) override;
  void respond(part_number number, result_ptr outcome) override;
  void defer(std::function<void()> call) override;
  void complete_one(part_number number, result_ptr outcome);
  void deliver(part_number number, result_ptr outcome);
  void hand_to_job(part_number number, result_ptr outcome);

  void learn_from(const part_entry& entry, const operation_result& outcome);
  void learn_rules(const operation_result& outcome);
  void learn(const queue::layout& reported, bool is_fresh);
  void refresh_if_due();
  void complete_end();
  void repair(part_entry& entry);
  void copy_for_repair(shard_id shard, const operation_result& home);
  void end_repair(shard_id shard, const std::optional<error>& failed);

  router_state& router_;
  queue_ref name_;
  shard_id home_;
  queue::layout layout_;
  std::uint64_t latest_revision_ = 0; ///< of the layout, or of the tombstone that it stands for
  std::uint64_t layout_changes_ = 0;
  instant refresh_at_;
  bool refreshing_ = false, completing_end_ = false;
  std::map<shard_id, std::vector<part_number>> repairs_; ///< parts that wait for their shard to get the layout
  free_choice free_choice_;
  expired_keys expired_keys_;
  std::shared_ptr<limit_gate> limits_;
  std::shared_ptr<shared_reads> shared_reads_;
  job_ptr reads_;        ///< created on first use
  std::size_t uses_ = 0; ///< requests, parts and timers
};

class router_state {
 public:
  router_state(router_options with, const cluster_view& cluster)
      : options(std::move(with))
      , view(cluster) {}

  /// Creates the queue's state if necessary.
  [[nodiscard]] known_queue& use(const queue_ref& name);
  /// Runs the deferred calls, and then forgets the queue if there is nothing to remember.
  void settle(known_queue& queue);

  struct timer {
    known_queue* queue = nullptr;
    job_ptr sleeper;
  };
  using timer_map = std::multimap<instant, timer>;

  router_options options;
  const cluster_view& view;
  instant now;
  bool draining = false;
  router_counters counters;
  std::vector<effect> effects;
  std::deque<std::function<void()>> deferred; ///< calls into jobs, so that no job is entered twice
  std::list<known_queue> queues;              ///< front = used last
  std::unordered_map<queue_ref, std::list<known_queue>::iterator> by_name;
  std::map<request_number, request_entry> requests;
  std::unordered_map<part_number, part_entry> parts;
  part_number last_part = 0;
  timer_map timers;
  std::unordered_map<const job*, timer_map::iterator> timer_of;

 private:
  void forget_idle_queues();
};

} // namespace burrow::partitioning
