// Runs actors on the thread of an event loop, between its sockets: a request that actors answer then wakes no other
// thread, which is a quarter of what a message costs on a node that is not busy. CAF gives an actor to the unit of
// whoever sends to it, so those behind a connection gather here by themselves. CAF's workers have those whose turns are
// long, and help a loop that falls behind.
#pragma once

#include "actors/common/thread_name.hpp"

#include <boost/asio/io_context.hpp>
#include <caf/policy/work_stealing.hpp>
#include <caf/scheduler/coordinator.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace burrow {

class loop_scheduler;

/// The actors of one loop. Lives as long as the scheduler, which tells by its address who ran here last.
class loop_unit final : public caf::execution_unit {
 public:
  loop_unit(loop_scheduler& scheduler, boost::asio::io_context& loop, loop_unit* next);

  /// From the loop's thread.
  void exec_later(caf::resumable* job) override;
  /// From any thread. False: it is closed.
  [[nodiscard]] bool offer(caf::resumable* job);
  /// From the loop's thread, outside of any actor: those that are ready run now.
  void turn();
  /// From the loop's thread, or when that has ended: what is here, and what would come, goes to the workers.
  void close();

  loop_unit* const next; ///< of the scheduler's list

 private:
  void turn_soon();
  void take_inbox();
  /// Of a turn that took long by the clock.
  void note_long(const caf::resumable* job, std::chrono::steady_clock::time_point begun);
  /// Whether a turn of it has held up the sockets a moment ago.
  [[nodiscard]] bool is_long(const caf::resumable* job);
  void hand_over();

  loop_scheduler& scheduler_;
  boost::asio::io_context& loop_;
  std::deque<caf::resumable*> ready_;
  std::vector<std::pair<const caf::resumable*, std::chrono::steady_clock::time_point>> long_; ///< and until when
  std::chrono::steady_clock::time_point sampled_at_;
  std::chrono::nanoseconds sampled_cpu_{0}; ///< of the thread, at that time
  bool turning_ = false;                    ///< a turn is posted
  bool in_turn_ = false;
  std::mutex mutex_; ///< guards what follows
  std::vector<caf::resumable*> inbox_;
  bool woken_ = false, open_ = true;
};

/// CAF gives its workers the name of its network thread, and has no hook that tells the two apart.
struct named_workers : caf::policy::work_stealing {
  template <class Worker>
  caf::resumable* dequeue(Worker* self) {
    thread_local bool is_named = false;
    if (!std::exchange(is_named, true)) begin_request_thread("actors");
    return work_stealing::dequeue(self);
  }
};

/// CAF's own, which gives an actor that others wake (the log writer, a timer) back to the loop that ran it last.
class loop_scheduler final : public caf::scheduler::coordinator<named_workers> {
 public:
  using workers = caf::scheduler::coordinator<named_workers>;
  using workers::workers;
  ~loop_scheduler() override;

  /// Null: the system has another scheduler.
  [[nodiscard]] static loop_scheduler* of(caf::actor_system& system);
  /// One at a time.
  [[nodiscard]] loop_unit& add(boost::asio::io_context& loop);

  void enqueue(caf::resumable* job) override;
  void to_workers(caf::resumable* job) { workers::enqueue(job); }

  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return new loop_scheduler(system);
  }

 private:
  std::atomic<loop_unit*> first_{nullptr};
};

} // namespace burrow
