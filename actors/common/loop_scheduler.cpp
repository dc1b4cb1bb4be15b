#include "actors/common/loop_scheduler.hpp"

#include <boost/asio/post.hpp>
#include <caf/scheduled_actor.hpp>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>

namespace burrow {
namespace {

/// Sockets wait no longer than this, and the turn of one actor.
constexpr auto turn_max = std::chrono::microseconds{500};
/// Whose turn was longer, as that of a replica that gets a snapshot, is with the workers for a while.
constexpr auto long_turn = std::chrono::milliseconds{2}, long_for = std::chrono::milliseconds{500};
/// Below this only CPU time counts: on a busy machine the kernel takes the thread away for milliseconds.
constexpr auto blocked_turn = std::chrono::milliseconds{20};
constexpr std::size_t messages_a_turn = 300; ///< as in caf_config
/// With fewer there is no core that has nothing else to do: the log writer has one.
constexpr std::size_t workers_to_help_min = 3;

std::chrono::nanoseconds cpu_of_thread() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

} // namespace

loop_unit::loop_unit(loop_scheduler& scheduler, boost::asio::io_context& loop, loop_unit* after)
    : execution_unit(&scheduler.system())
    , next(after)
    , scheduler_(scheduler)
    , loop_(loop) {}

void loop_unit::exec_later(caf::resumable* job) {
  if (is_long(job)) return scheduler_.to_workers(job);
  ready_.push_back(job);
  if (!in_turn_) turn_soon();
}

bool loop_unit::offer(caf::resumable* job) {
  const std::lock_guard lock(mutex_);
  if (!open_) return false;
  inbox_.push_back(job);
  if (!std::exchange(woken_, true)) boost::asio::post(loop_, [this] { turn(); });
  return true;
}

void loop_unit::close() {
  {
    const std::lock_guard lock(mutex_);
    open_ = false;
  }
  take_inbox();
  hand_over();
}

void loop_unit::hand_over() {
  for (auto* const job : std::exchange(ready_, {})) scheduler_.to_workers(job);
}

void loop_unit::turn_soon() {
  if (std::exchange(turning_, true)) return;
  boost::asio::post(loop_, [this] {
    turning_ = false;
    turn();
  });
}

void loop_unit::take_inbox() {
  std::vector<caf::resumable*> came;
  {
    const std::lock_guard lock(mutex_);
    woken_ = false;
    came.swap(inbox_);
  }
  for (auto* const job : came) {
    if (is_long(job))
      scheduler_.to_workers(job);
    else
      ready_.push_back(job);
  }
}

bool loop_unit::is_long(const caf::resumable* job) {
  if (long_.empty()) return false;
  std::erase_if(long_, [now = std::chrono::steady_clock::now()](const auto& x) { return x.second <= now; });
  return std::ranges::any_of(long_, [&](const auto& x) { return x.first == job; });
}

void loop_unit::note_long(const caf::resumable* job, std::chrono::steady_clock::time_point begun) {
  const auto now = std::chrono::steady_clock::now();
  const auto used_at_least = cpu_of_thread() - sampled_cpu_ - (begun - sampled_at_);
  const bool was_long = used_at_least > long_turn || now - begun > blocked_turn;
  if (was_long && !is_long(job)) long_.emplace_back(job, now + long_for);
}

void loop_unit::turn() {
  take_inbox();
  auto now = std::chrono::steady_clock::now();
  const auto end = now + turn_max;
  if (now - sampled_at_ > long_turn) { // a system call
    sampled_at_ = now;
    sampled_cpu_ = cpu_of_thread();
  }
  in_turn_ = true;
  while (!ready_.empty() && now < end) {
    auto* const job = ready_.front();
    ready_.pop_front();
    const bool more = job->resume(this, messages_a_turn) == caf::resumable::resume_later;
    const auto begun = std::exchange(now, std::chrono::steady_clock::now());
    if (now - begun > long_turn) note_long(job, begun);
    if (more)
      exec_later(job);
    else
      caf::intrusive_ptr_release(job);
  }
  in_turn_ = false;
  if (ready_.empty()) return;
  if (scheduler_.num_workers() >= workers_to_help_min)
    hand_over();
  else
    turn_soon();
}

loop_scheduler::~loop_scheduler() {
  for (auto* unit = first_.load(); unit != nullptr;) delete std::exchange(unit, unit->next);
}

loop_scheduler* loop_scheduler::of(caf::actor_system& system) {
  return dynamic_cast<loop_scheduler*>(&system.scheduler());
}

loop_unit& loop_scheduler::add(boost::asio::io_context& loop) {
  auto* const made = new loop_unit(*this, loop, first_.load());
  first_.store(made);
  return *made;
}

void loop_scheduler::enqueue(caf::resumable* job) {
  if (job->subtype() == caf::resumable::scheduled_actor) {
    // Of a unit only the address is looked at: another kind may be gone.
    const auto* const last = static_cast<caf::scheduled_actor*>(job)->context();
    for (auto* unit = first_.load(std::memory_order_acquire); unit != nullptr; unit = unit->next)
      if (unit == last && unit->offer(job)) return;
  }
  to_workers(job);
}

} // namespace burrow
